using Microsoft.Extensions.DependencyInjection;
using RpcNet.Aspire.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Samples.Tests.Aspire;

/// <summary>The app host's contract fits the admin service of a member.</summary>
[Tier(Tier.CI)]
public sealed class MemberAdminTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_BuildsNoHost_ThatATestCouldTakeForTheAppHost()
    {
        using var watcher = new HostWatcher();
        await using var client = new MemberClient();

        await Assert.ThrowsAsync<ArgumentException>(() => client.CallAsync("not a target", static _ => new ValueTask<int>(0), Token));

        Assert.Equal(0, watcher.Hosts);
    }

    [Fact]
    public async Task Member_IsWatchedDrainedAndResumed()
    {
        await using var cluster = new RpcTestCluster();
        var member = cluster.Add("a", static host => host.Services.AddRpcNet().AddCluster());
        cluster.Add("b", static host => host.Services.AddRpcNet().AddCluster());
        var lost = cluster.Add("c", static host => host.Services.AddRpcNet().AddCluster());
        await cluster.StartAsync();
        var membership = member.Services.GetRequiredService<IClusterMembership>();
        await cluster.AdvanceUntilAsync(() => membership.Members.Length == 3, TimeSpan.FromMinutes(1), Token);
        await cluster.KillAsync("c");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40), Token);
        var address = member.Address.ToString();

        await cluster.RunAsync(async () =>
        {
            await using var channel = member.Services.GetRequiredService<IRpcChannelFactory>().Create(address);
            var admin = channel.CreateClient<IMemberAdmin>();
            var update = await admin.WatchAsync(new WatchRequest(), Token).SingleAsync(Token);
            Assert.Contains(new MemberInfo(address, MemberState.Alive), update.Members);
            Assert.Contains(new MemberInfo(lost.Address.ToString(), MemberState.Failed), update.Members);

            var request = new ActionRequest(address, "a test");
            Assert.Contains("gets no new calls", (await admin.DrainAsync(request, Token)).Text);
            await admin.ResumeAsync(request, Token);
            Assert.Null(membership.Local.GetTag("draining"));
        });
    }
}
