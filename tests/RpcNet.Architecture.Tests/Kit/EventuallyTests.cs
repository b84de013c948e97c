using Xunit.Sdk;

namespace RpcNet.Architecture.Tests.Kit;

public sealed class EventuallyTests
{
    [Fact]
    public async Task Condition_IsCheckedUntilItHolds()
    {
        var answers = new Queue<bool>([false, false, true, false]);
        await Eventually.True(answers.Dequeue);
        Assert.Single(answers);
    }

    [Fact]
    public async Task Failure_SaysWhatIsMissing()
    {
        var cancelled = await Assert.ThrowsAsync<FailException>(() => Eventually.True(() => 1 > 2, new CancellationToken(true)));
        Assert.Contains("1 > 2", cancelled.Message);

        var late = await Assert.ThrowsAsync<FailException>(
            () => Eventually.NothingMissing(() => Task.FromResult<string?>("a worker"), TimeSpan.Zero));
        Assert.Contains("a worker", late.Message);
    }
}
