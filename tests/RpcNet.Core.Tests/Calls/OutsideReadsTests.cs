namespace RpcNet.Core.Tests.Calls;

public sealed class OutsideReadsTests
{
    [Fact]
    public async Task End_InterruptsTheRead_WaitsForIt_AndRefusesTheNext()
    {
        var (reads, read, interrupts) = (new OutsideReads(), new TaskCompletionSource<bool>(), new List<string>());
        _ = reads.StartAsync(() => read.Task);

        var end = reads.EndAsync(interrupts.Add, "now");

        Assert.Equal(["now"], interrupts);
        Assert.False(end.IsCompleted);
        read.SetCanceled();
        await end;
        await Assert.ThrowsAsync<InvalidOperationException>(() => reads.StartAsync(static () => Task.FromResult(true)));
    }
}
