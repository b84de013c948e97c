using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>Stores and jobs that misbehave.</summary>
public sealed class FaultTests
{
    [Theory]
    [InlineData(Outage.Refuses, "connection refused")]
    [InlineData(Outage.Hangs, "the store doesn't answer within 00:00:03")]
    [InlineData(Outage.LosesAnswers, "the connection broke")]
    public async Task Store_Down_StopsTheJobInTime_SaysWhy_AndResumes(Outage outage, string reason)
    {
        await using var jobs = await new JobCluster(Store.Outside).StartAsync(outage == Outage.LosesAnswers ? 1 : 3, holder: "a");

        jobs.Outside.OutageOf = _ => outage;
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is null, 7);
        await jobs.Members.AdvanceAsync(20);
        var down = await jobs.Members.HealthAsync("a");
        jobs.Outside.OutageOf = static _ => Outage.None;
        await jobs.Members.AdvanceUntilAsync(() => jobs.Holder is not null, 12);
        await jobs.Members.AdvanceAsync(4);

        Assert.Equal((HealthStatus.Degraded, $"NightlyJob: {reason}"), (down.Status, down.Description));
        Assert.Equal(HealthStatus.Healthy, (await jobs.Members.HealthAsync("a")).Status);
        Assert.Equal([3112, 3113, 3114], jobs.Members.Log.Where(static l => l is { Member: "a", Id: >= 3112 and <= 3114 }).Select(static l => l.Id).Order());
        jobs.AssertNoOverlap();
    }

    [Theory]
    [InlineData(Outage.Refuses)]
    [InlineData(Outage.Hangs)]
    [InlineData(Outage.LosesAnswers)]
    public async Task Store_DownForAMoment_LeavesTheJobAlone(Outage outage)
    {
        await using var jobs = await new JobCluster(Store.Outside).StartAsync();

        jobs.Outside.OutageOf = _ => outage;
        await jobs.Members.AdvanceAsync(3);
        jobs.Outside.OutageOf = static _ => Outage.None;
        await jobs.Members.AdvanceAsync(20);

        Assert.Null(Assert.Single(jobs.Runs).To);
    }

    [Fact]
    public async Task Lease_DeletedInTheStore_IsNotTakenWhileTheJobMayRun()
    {
        await using var jobs = await new JobCluster(Store.Outside).StartAsync(holder: "a");

        jobs.Outside.OutageOf = static member => member == "a" ? Outage.Hangs : Outage.None;
        jobs.Outside.Records.Clear();
        await jobs.MovesAwayAsync("a", 15);

        jobs.AssertNoOverlap();
    }

    [Theory]
    [InlineData(Store.Quorum)]
    [InlineData(Store.Outside)]
    public async Task Job_ThatThrows_IsLogged_AndAnotherMemberRunsIt(Store store)
    {
        await using var jobs = new JobCluster(store);
        jobs.Work = static async (run, time) =>
        {
            await Task.Delay(run.Member == "a" ? TimeSpan.FromSeconds(20) : Timeout.InfiniteTimeSpan, time, run.Token);
            throw new InvalidOperationException("The report has no rows.");
        };
        await jobs.StartAsync(holder: "a");

        await jobs.MovesAwayAsync("a", 20);

        Assert.Equal("NightlyJob: the job failed: The report has no rows", (await jobs.Members.HealthAsync("a")).Description);
        Assert.Contains("The report has no rows.", Assert.Single(jobs.Members.Log, static l => l.Id == 3115).Text);
        Assert.InRange(jobs.Runs.Last().From - jobs.Runs.First().To!.Value, 0, 1);
        Assert.False(jobs.Members.Get<IHostApplicationLifetime>("a").ApplicationStopping.IsCancellationRequested);
    }

    [Fact]
    public async Task Job_ThatAlwaysThrows_IsRetriedAtGrowingIntervals()
    {
        await using var jobs = new JobCluster(Store.Outside) { Work = static (_, _) => throw new OperationCanceledException("A timeout of its own.") };
        await jobs.AddAsync();

        await jobs.Members.AdvanceAsync(200);

        Assert.Equal([0, 2, 6, 14, 30, 62, 122, 182], jobs.Runs.Select(static r => (int)r.From));
    }

    [Fact]
    public async Task Job_ThatReturns_IsNotRunAgainWhileItsMemberStays()
    {
        await using var jobs = new JobCluster(Store.Quorum) { Work = static (_, _) => Task.CompletedTask };
        await jobs.AddAsync();
        await jobs.AddAsync();

        await jobs.Members.AdvanceAsync(60);

        Assert.True(Assert.Single(jobs.Runs).Lease.IsHeld);
    }

    [Theory]
    [InlineData(Store.Quorum, false)]
    [InlineData(Store.Quorum, true)]
    [InlineData(Store.Outside, false)]
    [InlineData(Store.Outside, true)]
    public async Task Job_SlowToStop_KeepsTheLeaseUntilItHasEnded(Store store, bool isDrain)
    {
        await using var jobs = new JobCluster(store) { Work = static (_, time) => Task.Delay(TimeSpan.FromSeconds(30), time) };
        await jobs.StartAsync(holder: "b");

        await (isDrain ? jobs.Members.DrainAsync("b") : jobs.Members.Cluster.StopAsync("b"));
        await jobs.MovesAwayAsync("b", 30);

        jobs.AssertNoOverlap();
        Assert.InRange(jobs.Runs.Last().From - jobs.Runs.First().To!.Value, 0, 1);
        Assert.Single(jobs.Members.Log, static l => l.Id == 3116);
    }

    [Fact]
    public async Task Job_ThatIgnoresItsToken_IsReported_AndDoesNotKeepTheHostFromStopping()
    {
        await using var jobs = new JobCluster(Store.Outside) { Work = static (_, _) => new TaskCompletionSource().Task };
        await jobs.StartAsync(1);

        jobs.Outside.OutageOf = static _ => Outage.Refuses;
        await jobs.Members.AdvanceAsync(11);
        jobs.Outside.OutageOf = static _ => Outage.None;
        await jobs.Members.AdvanceAsync(20);
        var health = await jobs.Members.HealthAsync("a");
        await jobs.Members.RunAsync(async () =>
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30), jobs.Members.Cluster.Time);
            await jobs.Members.Get<IHost>("a").StopAsync(timeout.Token);
        });

        Assert.Equal("NightlyJob: the job ignores its token and runs without the lease", health.Description);
        Assert.Single(jobs.Members.Log, static l => l.Id == 3117);
        Assert.Single(jobs.Runs);
    }

    [Fact]
    public async Task Job_StartsAfterTheHostedServices_AndEndsBeforeThem()
    {
        List<string> order = [];
        await using var members = new Members();
        await members.AddAsync((builder, rpc) => rpc.AddClusterSingleton<Noting<int>>(static o => o.Name = "job").Services
            .AddSingleton(order).AddHostedService<Noting<string>>());

        await members.AdvanceAsync(12);
        await members.Cluster.StopAsync("a");

        Assert.Equal(["start String", "start Int32", "stop Int32", "dispose Int32", "stop String", "dispose String"], order);
    }

    [Fact]
    public async Task Job_AlsoAddedAsAHostedService_StopsTheStart()
    {
        await using var members = new Members();

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => members.AddAsync(static (_, rpc) =>
            rpc.AddClusterSingleton<Noting<int>>(static o => o.Name = "job").Services.AddSingleton(new List<string>()).AddHostedService<Noting<int>>()));

        Assert.Contains("would also run it on every member", e.Message);
    }

    [Fact]
    public async Task Members_WithDifferentStores_SayThatBothRunTheJob()
    {
        await using var jobs = await new JobCluster(Store.Quorum).StartAsync(1);
        jobs.Configure = builder => builder.Services.AddSingleton(p => jobs.Outside.Connect("b", p.GetRequiredService<TimeProvider>()));

        await jobs.AddAsync();
        await jobs.Members.AdvanceAsync(2);

        Assert.Equal("NightlyJob: b says that it runs the job too; all members need the same store", (await jobs.Members.HealthAsync("a")).Description);
    }

    [Fact]
    public async Task Lease_LongerThanTheQuorumCanKeep_StopsTheStart()
    {
        await using var members = new Members();

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => members.AddAsync(static (_, rpc) =>
            rpc.AddClusterSingleton<NightlyJob>(static o => o.LeaseDuration = TimeSpan.FromMinutes(1))));

        Assert.Contains("the quorum grants at most 00:00:30", e.Message);
    }

    [Theory]
    [InlineData("a,b", 10, "must have 1 to 63")]
    [InlineData("", 10, "must have 1 to 63")]
    [InlineData("nightlyjob", 10, "was added before")]
    [InlineData("other", 1, "whole seconds")]
    [InlineData("other", 7.5, "whole seconds")]
    public void Options_Wrong_AreRefused(string name, double seconds, string complaint)
    {
        var rpc = new ServiceCollection().AddRpcNet().AddClusterSingleton<NightlyJob>().AddClusterSingleton<NightlyJob>();

        var e = Assert.Throws<ArgumentException>(() => rpc.AddClusterSingleton<Noting<int>>(o => (o.Name, o.LeaseDuration) = (name, TimeSpan.FromSeconds(seconds))));

        Assert.Contains(complaint, e.Message);
    }

    [Fact]
    public void Lease_OutsideAJob_SaysWhereItExists()
    {
        using var services = new ServiceCollection().AddRpcNet().AddClusterSingleton<NightlyJob>().Services.BuildServiceProvider();

        Assert.Contains("only in the scope of a job", Assert.Throws<InvalidOperationException>(services.GetRequiredService<ClusterLease>).Message);
    }

    private sealed class Noting<T>(List<string> order, TimeProvider time) : IHostedService, IDisposable
    {
        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(TimeSpan.FromSeconds(typeof(T) == typeof(string) ? 15 : 0), time, cancellationToken);
            order.Add($"start {typeof(T).Name}");
        }

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(TimeSpan.FromSeconds(typeof(T) == typeof(int) ? 1 : 0), time, cancellationToken);
            order.Add($"stop {typeof(T).Name}");
        }

        public void Dispose() => order.Add($"dispose {typeof(T).Name}");
    }
}
