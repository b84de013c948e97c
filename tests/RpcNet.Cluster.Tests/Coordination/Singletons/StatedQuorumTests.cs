using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>Singletons in Production whose only setting is the number.</summary>
public sealed class StatedQuorumTests
{
    private const string Key = "RpcNet:Cluster:StaticQuorum";

    [Theory]
    [InlineData("Production", "Majority")]
    [InlineData("Staging", "Majority")]
    [InlineData("Production", "Static")]
    [InlineData("Production", "None")]
    [InlineData("Development", "Static")]
    [InlineData("Development", "None")]
    public async Task Host_WithoutAStoreOrANumber_DoesNotStart(string environment, string rule)
    {
        await using var members = new Members();

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => members.AddAsync(
            static (_, rpc) => rpc.AddClusterSingleton<Idle>(),
            new() { Environment = environment, Settings = { ["RpcNet:Cluster:Quorum"] = rule } }));

        Assert.Contains(Key, e.Message);
    }

    [Theory]
    [InlineData("a", "Majority")]
    [InlineData("c", "Majority")]
    [TierData(Tier.CI, "a", "Static")]
    [TierData(Tier.CI, "c", "Static")]
    [TierData(Tier.CI, "a", "None")]
    [TierData(Tier.CI, "c", "None")]
    public async Task Seed_ThatRestartsBehindAPartition_GetsNoLease(string holder, string rule)
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = 2 };
        jobs.Configure = builder => builder.Configuration["RpcNet:Cluster:Quorum"] = rule;
        await jobs.StartAsync(holder: holder);

        await jobs.Members.CutOffAsync("a");
        await jobs.KillAsync("a");
        await jobs.Members.Cluster.StartAsync("a");
        await jobs.Members.AdvanceAsync(60);

        jobs.AssertNoOverlap();
        Assert.True(jobs.Holder is "b" or "c", jobs.Members.Story);
        Assert.Contains($"reaches only 1 of the 2 members that {Key} asks for", (await jobs.Members.HealthAsync("a")).Description);
    }

    /// <summary>An orchestrator starts replacements for the members that it can't reach.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Replacements_ForTheMajorityBehindAPartition_GetNoLease(int replacements)
    {
        await using var jobs = await new JobCluster(Store.Quorum) { Number = 2 }.StartAsync(holder: "b");
        string[] added = [.. new[] { "d", "e" }.Take(replacements)];
        foreach (var member in added)
        {
            await jobs.AddAsync();
            await jobs.Members.Cluster.StopAsync(member);
        }

        await jobs.Members.AdvanceAsync(15);
        await jobs.Members.CutOffAsync("b", "c");
        await jobs.Members.AdvanceAsync(30);
        foreach (var member in added)
        {
            await jobs.Members.Cluster.StartAsync(member);
        }

        await jobs.Members.AdvanceAsync(60);

        jobs.AssertNoOverlap();
        Assert.True(jobs.Holder is "b" or "c", jobs.Members.Story);
    }

    [Fact]
    public async Task Replicas_WithoutSeeds_DoNotRunTheJob()
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = 2 };
        jobs.Configure = static builder => builder.Services.AddRpcNet().AddCluster(static cluster => cluster.Seeds.Clear());
        await jobs.AddAsync();
        await jobs.AddAsync();

        await jobs.Members.AdvanceAsync(20);

        Assert.Empty(jobs.Runs);
        Assert.Contains(jobs.Members.Log, static l => l is { Member: "b", Id: 3113 } && l.Text.Contains(Key));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [TierData(Tier.CI, 2, 5)]
    [TierData(Tier.CI, 2, 6)]
    public async Task Number_TooSmall_GrantsNothing_EvenAfterASplit(int number, int count)
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = number };
        for (var i = 0; i < count; i++)
        {
            await jobs.AddAsync();
        }

        await jobs.Members.AdvanceAsync(15);
        var health = await jobs.Members.HealthAsync("a");
        await jobs.Members.CutOffAsync([.. jobs.Members.Running.Take(count / 2)]);
        await jobs.Members.AdvanceAsync(45);

        Assert.Empty(jobs.Runs);
        Assert.Contains($"{Key} = {number} is too small for {count} members", health.Description);
        Assert.EndsWith($"set it to {(count / 2) + 1}", health.Description);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Surge_BeyondTheNumber_StopsTheJobUntilAMemberHasGone(bool isKilled)
    {
        await using var jobs = await new JobCluster(Store.Quorum) { Number = 2 }.StartAsync(holder: "b");

        await jobs.AddAsync();
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is null, 8);
        await (isKilled ? jobs.KillAsync("c") : jobs.Members.Cluster.StopAsync("c"));
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 12);

        jobs.AssertNoOverlap();
    }

    [Fact]
    public async Task Members_WithoutTheJobOrTheNumber_Vote()
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = 2 };
        await jobs.Members.AddAsync(static (_, _) => { }, new() { Environment = "Production" });
        await jobs.StartAsync(2, holder: "b");

        await jobs.KillAsync("b");

        await jobs.MovesAwayAsync("b", 12);
    }

    [Fact]
    public async Task Member_WithASmallerNumberThanTheOthers_GetsNoLease_EvenAlone()
    {
        await using var jobs = await new JobCluster(Store.Quorum) { Number = 2 }.StartAsync(2);
        jobs.Configure = static builder => builder.Configuration[Key] = "1";
        await jobs.AddAsync();
        await jobs.Members.AdvanceAsync(2);

        await jobs.Members.CutOffAsync("c");
        await jobs.Members.AdvanceAsync(45);

        Assert.True(jobs.Runs.ToList() is [{ To: null }], jobs.Members.Story);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData("Majority", 45)]
    [InlineData("Static", 5)]
    public async Task Members_ThatCrashAndAreReplacedUnderNewIds_KeepTheJobGoing(string rule, int secondsApart)
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = 2 };
        jobs.Configure = builder => builder.Configuration["RpcNet:Cluster:Quorum"] = rule;
        await jobs.StartAsync(holder: "a");

        foreach (var member in new[] { "b", "c", "d", "e" })
        {
            await jobs.KillAsync(member);
            await jobs.Members.AdvanceAsync(3);
            await jobs.AddAsync();
            await jobs.Members.AdvanceAsync(secondsApart);
        }

        Assert.True(jobs.Runs.ToList() is [{ To: null }], jobs.Members.Story);
    }
}
