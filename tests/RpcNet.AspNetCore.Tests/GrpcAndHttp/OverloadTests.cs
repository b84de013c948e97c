namespace AspNetCore.Tests.GrpcAndHttp;

[CollectionDefinition(nameof(OverloadTests), DisableParallelization = true)]
[Collection(nameof(OverloadTests))]
[Tier(Tier.CI)]
public sealed class OverloadTests
{
    [Fact(Timeout = 180_000)]
    public Task Method_OverloadedThroughAnyDoor_RefusesSomeCallsAndAnswersOthers() =>
        Task.WhenAll(Enum.GetValues<Door>().Select(OverloadAsync));

    /// <summary>Offers 30 calls a second to a handler that can answer 10. Callers give up by cancelling.</summary>
    private static async Task OverloadAsync(Door door)
    {
        await using var deployment = await new Deployment().StartAsync();
        await deployment.CallAsync(door, new Call(RpcMethodKind.Unary));
        var connection = new SemaphoreSlim(1);
        deployment.Script.OnCall = async (_, token) =>
        {
            await connection.WaitAsync(token);
            await Task.Delay(100, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            connection.Release();
        };
        var calls = new List<Task<RpcStatusCode>>();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(33));
        while (calls.Count < 3600 && AnswersAfterARefusal() < 5)
        {
            calls.Add(CallAsync());
            await timer.WaitForNextTickAsync();
        }

        await Task.WhenAll(calls);
        Assert.True(AnswersAfterARefusal() >= 5, $"{door}");

        int AnswersAfterARefusal() => calls.Where(static c => c.IsCompleted).Select(static c => c.Result)
            .SkipWhile(static s => s != RpcStatusCode.ResourceExhausted).Count(static s => s == RpcStatusCode.Ok);

        async Task<RpcStatusCode> CallAsync()
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
            return (await deployment.CallAsync(door, new Call(RpcMethodKind.Unary) { Token = patience.Token })).Status;
        }
    }
}
