using RpcNet.Balancing;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A key needs no setting, and a strategy is about the calls without a key.</summary>
public sealed class DefaultAffinityTests : TargetTests
{
    [Theory]
    [MemberData(nameof(Several))]
    public async Task Calls_WithOneKey_GoToOneWorker_AndOthersAreSpread(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        IJobs[] clients =
        [
            d.Client(kind),
            d.Client(kind, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.RoundRobin }),
            d.Client(kind, static o => o.Balancing = new() { Strategy = LoadBalancingStrategy.StickyKeys }),
        ];

        Assert.Single(await OfferAsync("acme"));
        Assert.Equal(3, (await OfferAsync(key: null)).Length);

        async Task<string[]> OfferAsync(string? key)
        {
            var workers = await d.OfferAsync(
                42,
                milliseconds: 2,
                i => clients[i % clients.Length].WithCallOptions(new() { AffinityKey = key }).RunAsync(new Job(JobKinds[i / 3 % JobKinds.Length], 50)));
            return [.. workers.Distinct()];
        }
    }
}
