using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

[Tier(Tier.CI)]
public sealed class HandoverTests
{
    /// <summary>The seed "a" has no seed itself, so it's alone for a while after a restart.</summary>
    public static MatrixTheoryData<Store, string> Holders => new(Enum.GetValues<Store>(), ["a", "c"]);

    public static TheoryData<Store> Stores => new(Enum.GetValues<Store>());

    [Theory]
    [MemberData(nameof(Holders))]
    public async Task Stop_HandsOverWithinASecond_AndTheMemberDoesNotTakeItBack(Store store, string holder)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: holder);
        var stopped = jobs.Members.Now;

        await jobs.Members.Cluster.StopAsync(holder);
        await jobs.MovesAwayAsync(holder, 1);
        await jobs.Members.Cluster.StartAsync(holder);
        await jobs.Members.AdvanceAsync(40);

        Assert.InRange(jobs.Runs.Last().From - stopped, 0, 1);
        AssertOneHandover(jobs);
        Assert.DoesNotContain(jobs.Members.Log, static l => l.Level is LogLevel.Warning or LogLevel.Error);
    }

    [Theory]
    [MemberData(nameof(Holders))]
    public async Task Drain_HandsOverWithinASecond_AndResumingDoesNotTakeItBack(Store store, string holder)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: holder);

        await jobs.Members.DrainAsync(holder);
        await jobs.MovesAwayAsync(holder, 1);
        await jobs.Members.DrainAsync(holder, isDraining: false);
        await jobs.Members.AdvanceAsync(30);

        AssertOneHandover(jobs);
    }

    [Theory]
    [MemberData(nameof(Holders))]
    public async Task Crash_HandsOverWithin15Seconds_AndTheMemberDoesNotTakeItBack(Store store, string holder)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: holder);

        await jobs.KillAsync(holder);
        await jobs.MovesAwayAsync(holder, 15);
        await jobs.Members.Cluster.StartAsync(holder);
        await jobs.Members.AdvanceAsync(40);

        AssertOneHandover(jobs);
    }

    [Theory]
    [MemberData(nameof(Holders))]
    public async Task Pause_Long_TheHolderWakesWithoutItsLease(Store store, string holder)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: holder);

        await jobs.PauseAsync(holder, 15);
        await jobs.Members.AdvanceAsync(0.001);

        Assert.True(jobs.Runs.First() is { Lease.IsHeld: false, Token.IsCancellationRequested: true });
        await jobs.Members.AdvanceAsync(30);
        AssertOneHandover(jobs);
    }

    [Theory]
    [InlineData(3, "a", "a")]
    [InlineData(3, "c", "c")]
    [InlineData(5, "a", "ab")]
    [InlineData(4, "d", "cd")]
    public async Task Partition_TheHolderOnTheSmallerSide_StopsBeforeTheOtherStarts(int count, string holder, string side)
    {
        await using var jobs = await new JobCluster(Store.Quorum).StartAsync(count, holder);

        await jobs.Members.CutOffAsync([.. side.Select(static c => c.ToString())]);
        await jobs.MovesAwayAsync(holder, 15);
        await jobs.Members.AdvanceAsync(15);
        var health = await jobs.Members.HealthAsync(holder);
        await jobs.Members.Cluster.HealAsync();
        await jobs.Members.AdvanceAsync(40);

        AssertOneHandover(jobs);
        Assert.True(jobs.Runs.Last().From - jobs.Runs.First().To >= 2.9);
        Assert.Equal("NightlyJob: this side of the cluster has no quorum", health.Description);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task TroubleOfOthers_AndAChangedClock_LeaveTheJobAlone(Store store)
    {
        await using var jobs = await new JobCluster(store).StartAsync(holder: "b");

        await jobs.PauseAsync("b", 3);
        await jobs.Members.Cluster.ChangeTimeOfDayAsync("b", TimeSpan.FromHours(3));
        await jobs.KillAsync("a");
        await jobs.Members.AdvanceAsync(20);
        await jobs.Members.Cluster.StartAsync("a");
        await jobs.Members.AdvanceAsync(20);
        await jobs.Members.CutOffAsync("c");
        await jobs.Members.AdvanceAsync(20);
        await jobs.Members.Cluster.HealAsync();
        await jobs.Members.AdvanceAsync(20);

        Assert.True(jobs.Runs.ToList() is [{ Member: "b", To: null }], jobs.Members.Story);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(2)]
    public async Task RestartedMember_ThatHasForgottenItsPromise_DoesNotHelpASecondHolder(int? number)
    {
        await using var jobs = await new JobCluster(Store.Quorum) { Number = number }.StartAsync(holder: "b");
        await jobs.Members.Cluster.PartitionAsync(["b"], ["a"]);
        await jobs.Members.AdvanceAsync(15);

        await jobs.KillAsync("c");
        await jobs.Members.CutOffAsync("b");
        await jobs.Members.Cluster.StartAsync("c");
        await jobs.MovesAwayAsync("b", 40);

        AssertOneHandover(jobs);
    }

    [Fact]
    public async Task Member_ThatLeavesWithItsPromise_DoesNotMakeRoomForASecondHolder()
    {
        await using var jobs = await new JobCluster(Store.Quorum) { Number = 3 }.StartAsync(5, holder: "e");

        // Only c still connects the two sides. Its replacement reaches only a and b.
        await jobs.Members.Cluster.PartitionAsync(["a", "b"], ["d", "e"]);
        await jobs.Members.AdvanceAsync(14);
        await jobs.Members.Cluster.StopAsync("c");
        await jobs.Members.Cluster.PartitionAsync(["c"], ["d", "e"]);
        await jobs.Members.Cluster.StartAsync("c");
        await jobs.MovesAwayAsync("e", 30);

        AssertOneHandover(jobs);
    }

    /// <summary>A new member counts for the quorum only after 10 s, so in the end none of them does.</summary>
    [Theory]
    [InlineData(1, true, Store.Quorum)]
    [InlineData(2, true, Store.Quorum)]
    [InlineData(2, false, Store.Quorum)]
    [InlineData(3, true, Store.Quorum)]
    [InlineData(3, false, Store.Quorum)]
    [InlineData(3, true, Store.Outside)]
    [InlineData(2, true, Store.Quorum, 2)]
    [InlineData(3, false, Store.Quorum, 2)]
    [InlineData(3, true, Store.Quorum, 3)]
    public async Task Deployment_Quick_KeepsEachHandoverWithinASecond(int count, bool startsNewFirst, Store store, int? number = null)
    {
        await using var jobs = new JobCluster(store) { Number = number };
        var members = jobs.Members;
        jobs.Configure = builder => builder.Configuration["RpcNet:Cluster:Seeds:0"] = members.Cluster[members.Running.LastOrDefault() ?? "a"].Address.ToString();
        await jobs.StartAsync(count, holder: ((char)('a' + count - 1)).ToString());

        foreach (var old in members.Running.ToList())
        {
            await (startsNewFirst ? jobs.AddAsync() : members.Cluster.StopAsync(old));
            await (startsNewFirst ? Task.CompletedTask : members.Cluster.StartAsync(old));
            await members.AdvanceAsync(2);
            await (startsNewFirst ? members.Cluster.StopAsync(old) : Task.CompletedTask);
        }

        await members.AdvanceAsync(30);

        jobs.AssertNoOverlap();
        Assert.True(jobs.Runs.Count > 1 && jobs.Holder is not null && jobs.Runs.Zip(jobs.Runs.Skip(1)).All(static r => r.Second.From - r.First.To < 1), members.Story);
        Assert.All(members.Running, member => Assert.True(members.Get<IClusterMembership>(member).HasQuorum, members.Story));
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task WholeCluster_RestartedWithItsStoreLost_StillHasAHigherFencingNumber(Store store)
    {
        await using var jobs = await new JobCluster(store).StartAsync(1);

        await jobs.KillAsync("a");
        jobs.Outside.Records.Clear();
        await jobs.Members.Cluster.StartAsync("a");
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 12);

        AssertOneHandover(jobs);
    }

    [Theory]
    [InlineData("None")]
    [InlineData("Static")]
    public async Task OtherQuorumRules_OnAWholeNetwork_HaveOneHolder(string rule)
    {
        await using var jobs = new JobCluster(Store.Quorum) { Number = 2 };
        jobs.Configure = builder => builder.Configuration["RpcNet:Cluster:Quorum"] = rule;
        await jobs.StartAsync(holder: "c");

        await jobs.KillAsync("c");
        await jobs.MovesAwayAsync("c", 15);
        await jobs.Members.AdvanceAsync(20);

        AssertOneHandover(jobs);
    }

    [Theory]
    [InlineData("cluster:singleton=NightlyJob")]
    [InlineData("director:a:61000?singleton=NightlyJob")]
    public async Task Client_WithTheSingletonAsItsTarget_FollowsTheHolder(string target)
    {
        await using var jobs = new JobCluster(Store.Quorum);
        await jobs.Members.AddAsync((builder, rpc) => rpc.AddDirector().Services.AddRpcClient<IWho>(target));
        await jobs.StartAsync(2, holder: "b");
        var client = jobs.Members.Get<IWho>("a");

        var before = await jobs.Members.RunAsync(() => client.GetAsync());
        await jobs.Members.Cluster.StopAsync("b");

        Assert.Equal(("b", "c"), (before, await jobs.Members.RunAsync(() => client.GetAsync())));
    }

    [Fact]
    public async Task Tag_ReplacedOrCopiedByTheApplication_StillSaysWhoRunsTheJob()
    {
        await using var jobs = await new JobCluster(Store.Quorum).StartAsync(holder: "b");
        var member = jobs.Members.Get<IClusterMembership>("b");

        await jobs.Members.RunAsync(() => member.UpdateTagsAsync(new Dictionary<string, string> { ["singleton"] = "own" }));
        var replaced = member.Local.GetTag("singleton");
        await jobs.Members.RunAsync(() => member.UpdateTagsAsync(member.Local.Tags));
        await jobs.Members.DrainAsync("b");
        await jobs.MovesAwayAsync("b", 1);

        Assert.Equal(("own,NightlyJob", "own"), (replaced, member.Local.GetTag("singleton")));
    }

    private static void AssertOneHandover(JobCluster jobs)
    {
        jobs.AssertNoOverlap();
        Assert.True(jobs.Runs.ToList() is [{ To: not null }, { To: null }], jobs.Members.Story);
    }
}
