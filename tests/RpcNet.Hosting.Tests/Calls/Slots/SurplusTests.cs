using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Only a stated MaxWaiting refuses calls that wait at their own client.</summary>
[Tier(Tier.CI)]
public sealed class SurplusTests : TargetTests
{
    private const string Limit = "RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/*";

    [Theory]
    [InlineData(TargetKind.Address, null, 0)]
    [InlineData(TargetKind.Address, "1000", 200)]
    [InlineData(TargetKind.Cluster, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Director, null, 0)]
    [TierData(Tier.Nightly, TargetKind.Agents, null, 0)]
    public async Task Burst_AboveTheDefaultLimit_WaitsUnlessTheLimitIsStated(TargetKind target, string? maxWaiting, int refused)
    {
        await using var d = await Deployment.StartAsync(1, worker => worker.After = builder =>
        {
            builder.Configuration[$"{Limit}:MaxCalls"] = "100";
            builder.Configuration[$"{Limit}:MaxWaiting"] = maxWaiting;
        });
        var client = d.Client(target);

        var calls = d.Cluster.RunAsync(() => d.SendAsync(1300, 0, i => client.RunAsync(new Job(JobKinds[i % JobKinds.Length], 3000))));
        await d.AdvanceAsync(2.5);

        Assert.Equal(1200 - refused, d.Workers[0].Get<RpcServer>().Services.Methods.Sum(static m => m.Load.Waiting));
        Assert.Equal(1300 - refused, (await d.FinishAsync(calls)).Count(o => o == d.Workers[0].Name));
    }
}
