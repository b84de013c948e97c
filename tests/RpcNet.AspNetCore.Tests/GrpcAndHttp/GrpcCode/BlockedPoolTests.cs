namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
[Tier(Tier.CI)]
public sealed class BlockedPoolTests
{
    [Fact(Timeout = 90_000)]
    public async Task Calls_ThePoolIsBlocked_EndAtTheirDeadline()
    {
        // The test host's own clock stands still while the pool is blocked.
        await using var deployment = await new Deployment().StartAsync(TimeProvider.System);
        var client = deployment.ClientOf(Way.Direct);
        await client.CallAsync(new Call(RpcMethodKind.Unary));
        deployment.Script.OnCall = static (_, token) => Task.Delay(Timeout.Infinite, token);
        List<Task<Outcome>> calls;

        using (var pool = new BlockedPool())
        {
            calls = [.. DoorMatrixTests.CallsOf(Door.Grpc).Select(c => client.CallAsync(c with { Timeout = TimeSpan.FromSeconds(1) }))];
            Assert.True(pool.WaitFor(() => calls.TrueForAll(static c => c.IsCompleted)), string.Join(", ", calls.Select(c => c.Status)));
        }

        Assert.All(await Task.WhenAll(calls), static outcome => Assert.Equal(RpcStatusCode.DeadlineExceeded, outcome.Status));
    }
}
