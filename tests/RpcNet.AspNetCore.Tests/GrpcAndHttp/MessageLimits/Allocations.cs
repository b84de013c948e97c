namespace AspNetCore.Tests.GrpcAndHttp.MessageLimits;

/// <summary>The tests count what the whole process allocates, so no others run beside them.</summary>
[CollectionDefinition(nameof(Allocations), DisableParallelization = true)]
public sealed class Allocations
{
    /// <summary>The heap's limit in a container of 256 MiB.</summary>
    public const int SmallHeapMebibytes = 192;

    /// <summary>Checks that a call fails with a fault that has the texts, before the process has allocated too much.</summary>
    public static async Task AssertStopsAsync(string subject, int maxMebibytes, Func<Task> call, params string[] texts)
    {
        var before = GC.GetTotalAllocatedBytes();
        var failure = await Record.ExceptionAsync(call);
        var allocated = (GC.GetTotalAllocatedBytes() - before) >> 20;

        var outcome = $"{subject}: {allocated} MiB, {failure?.Message ?? "no failure"}";
        TestContext.Current.TestOutputHelper!.WriteLine(outcome);
        Assert.True(failure is not null && texts.All(failure.Message.Contains), outcome);
        Assert.True(failure is not RpcFaultException { Status: not RpcStatusCode.ResourceExhausted }, outcome);
        Assert.True(allocated <= maxMebibytes, outcome);
    }
}
