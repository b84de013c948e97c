using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;

namespace RpcNet.Testing.Tests.Cluster;

/// <summary>What the simulator shows for the protocol, with whole hosts and their connections.</summary>
[Tier(Tier.CI)]
public sealed class RecoveryTests
{
    public static TheoryData<int, int> Outages => TestRun.IsNightly
        ? new() { { 40, 19 }, { 40, 20 }, { 40, 37 }, { 40, 39 } }
        : new() { { 12, 10 } };

    [Theory]
    [MemberData(nameof(Outages))]
    public async Task ManyMembersDie_TheRestListOnlyEachOtherSoon(int members, int killed)
    {
        await using var cluster = new RpcTestCluster();
        var names = Enumerable.Range(10, members).Select(i => $"n{i}").ToArray();
        Array.ForEach(names, name => cluster.Add(name, Configure));
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        var rest = names[killed..].Select(name => MembershipOf(cluster, name)).ToArray();

        foreach (var name in names[..killed])
        {
            await cluster.KillAsync(name);
        }

        var seconds = 0.0;
        for (; seconds < 60 && rest.Any(m => m.Members.Length != rest.Length); seconds += 0.5)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));
            Assert.True(rest.Length <= killed || rest.All(m => m.HasQuorum));
        }

        TestContext.Current.SendDiagnosticMessage($"{killed} of {members} were listed for {seconds} s");
        Assert.InRange(seconds, 1, 12);
        Assert.All(rest, m => Assert.Equal(rest.Length > killed, m.HasQuorum));
    }

    [Fact]
    public async Task OldestOfThree_IsReplacedUnderANewIdEveryMinute_TheQuorumStays()
    {
        await using var cluster = new RpcTestCluster();
        Array.ForEach(["n0", "n1", "n2"], name => cluster.Add(name, Configure));
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        for (var i = 0; i < 3; i++)
        {
            await cluster.KillAsync($"n{i}");
            var seed = MembershipOf(cluster, $"n{i + 2}").Local.Address.ToString();
            cluster.Add($"n{i + 3}", Configure, new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:Seeds:0"] = seed } });
            await cluster.StartAsync($"n{i + 3}");
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

            Assert.All(Enumerable.Range(i + 1, 3), n => Assert.True(MembershipOf(cluster, $"n{n}").HasQuorum));
        }
    }

    [Fact]
    public async Task Replacements_CrashSoonAfterTheirStart_TheQuorumStays()
    {
        await using var cluster = new RpcTestCluster();
        Array.ForEach(["n0", "n1", "n2"], name => cluster.Add(name, Configure));
        await cluster.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.KillAsync("n0");

        // A hundred killed hosts also take longer to end than any single step may.
        foreach (var name in Enumerable.Range(3, TestRun.IsNightly ? 105 : 5).Select(i => $"n{i}"))
        {
            cluster.Add(name, Configure, new RpcTestNodeOptions { Settings = { ["RpcNet:Cluster:Seeds:0"] = "n1:61000" } });
            await cluster.StartAsync(name);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            await cluster.KillAsync(name);

            Assert.True(MembershipOf(cluster, "n1").HasQuorum && MembershipOf(cluster, "n2").HasQuorum, name);
        }
    }

    private static IClusterMembership MembershipOf(RpcTestCluster cluster, string name) => cluster[name].Services.GetRequiredService<IClusterMembership>();

    private static void Configure(HostApplicationBuilder builder) => builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddCluster();
}
