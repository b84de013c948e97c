using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Testing.Tests.Cluster;

[Tier(Tier.Nightly)]
public sealed class MissingPoolEventsTests
{
    [Fact]
    public async Task Runtime_WithoutTheEvents_RefusesOnlyVirtualTime()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().ChangeLiteral("RpcNet.Testing", "System.Diagnostics.Eventing.FrameworkEventSource")
                .RunAsync($"*.{nameof(Runtime_WithoutTheEvents_RefusesOnlyVirtualTime)}");
            return;
        }

        await using var host = await RpcTestHost.StartAsync(static builder => builder.Services.AddRpcNet());
        var refusal = await Assert.ThrowsAsync<PlatformNotSupportedException>(static async () =>
        {
            await using var cluster = new RpcTestCluster();
            cluster.Add("a", static builder => builder.Services.AddRpcNet());
            await cluster.StartAsync();
        });
        Assert.Contains("doesn't report when an item is queued", refusal.Message);
    }
}
