using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Calls outlive their servers in the same way on every kind of target.</summary>
public sealed class FailoverTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task OnlyServer_ComesBackAfterACrash_IdempotentCallsContinue(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind);
        var reads = await d.BeginAsync(client, new Job(JobKind.Read, 3000), 30);
        var streams = await d.BeginAsync(client, new Job(JobKind.Resumable, 3000), 30);
        var write = await d.BeginAsync(client, new Job(JobKind.Write, 3000));
        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.StartAsync(d.Workers[0]);
        await d.FinishAsync(Task.WhenAll(reads, streams));
        Assert.True((await d.FaultAsync(() => write)).MayHaveExecuted);
        Assert.Single(d.Runs, static r => r.Job.Kind == JobKind.Write);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task OnlyServer_Killed_IsNoticedInThreeSeconds(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind);
        var calls = JobKinds.Select(k => d.Cluster.RunAsync(() => client.RunAsync(new Job(k, 60_000)))).ToList();
        await d.AdvanceAsync(1);
        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.AdvanceAsync(3);

        // The resumable stream still waits for a restart. An agent may only have lost its member, so the read waits for it too.
        Assert.Equal(kind == TargetKind.Agents ? 2 : 1, calls.Count(static call => !call.IsCompleted));
        await d.AdvanceAsync(5);
        Assert.All(calls, static call => Assert.True(call.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.Unavailable, MayHaveExecuted: true }));
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Several))]
    public async Task Worker_DownWhenTheCallsBegan_TakesThemWhenTheOtherIsLost(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        var client = d.Client(kind);
        await d.Cluster.StopAsync(d.Workers[1].Name);
        var reads = await d.BeginAsync(client, new Job(JobKind.Read, 20_000), 30);
        var streams = await d.BeginAsync(client, new Job(JobKind.Resumable, 20_000), 30);
        await d.StartAsync(d.Workers[1]);
        await d.AdvanceAsync(10);
        await d.RepeatAsync(10, _ => client.RunAsync(new Job()));
        await d.Cluster.KillAsync(d.Workers[0].Name);
        Assert.Equal([d.Workers[1].Name], (await d.FinishAsync(reads)).Concat(await d.FinishAsync(streams)).Distinct());
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task HundredStreams_OneOfTwoWorkersIsLost_AllResume(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        var streams = await d.BeginAsync(d.Client(kind), new Job(JobKind.Resumable, 5000), 100);
        await d.Cluster.KillAsync(d.Workers[0].Name);
        Assert.Equal([d.Workers[1].Name], (await d.FinishAsync(streams)).Distinct());
        Assert.InRange(d.Runs.Count, 120, 180);
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(All))]
    public async Task LongCall_ServerDrainsForLonger_Finishes(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1, static w => w.Before = static b => b.Configuration["RpcNet:Server:DrainTimeout"] = "00:02:00");
        var call = await d.BeginAsync(d.Client(kind), new Job(Milliseconds: 70_000));
        var old = d.Workers[0];
        await d.StartAsync(d.Add(Deployment.Role));
        await d.RemoveAsync(old);
        Assert.Equal([old.Name], await d.FinishAsync(call));
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Several))]
    public async Task NewMethod_ServersUpgradedInPlace_IsSharedEvenly(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(3);
        var client = d.Channel(kind).CreateClient<INewer>();
        Assert.Equal(["Unimplemented"], await CallAsync(1));
        foreach (var worker in d.Workers)
        {
            worker.IsUpgraded = true;
            await d.RestartAsync(worker);
            await d.AdvanceAsync(2);
            Assert.All(await CallAsync(20), static outcome => Assert.StartsWith(Deployment.Role, outcome, StringComparison.Ordinal));
        }

        await d.AdvanceAsync(11);
        var outcomes = await CallAsync(150);
        Assert.All(d.Workers, w => Assert.InRange(outcomes.Count(o => o == w.Name), 20, 85));

        Task<List<string>> CallAsync(int count) => d.RepeatAsync(count, _ => client.CountAsync(JobCalls.Input()).AsTask());
    }

    [Theory]
    [MemberData(nameof(Several))]
    public async Task OnlyServer_ReplacedAtAnotherAddress_TheNextCallFindsIt(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(d.Workers[0].Name, await d.RunAsync(() => client.WithTimeout(TimeSpan.FromSeconds(3)).RunAsync(new Job())));
            await d.StartAsync(d.Add(Deployment.Role));
            await d.RemoveAsync(d.Workers[0]);
        }
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Stream_CallerStillReadsWhenTheServerStops_ArrivesWhole(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var items = d.Client(kind).DownloadAsync(new Job(Milliseconds: 100));
        var reading = d.Cluster.RunAsync(() => items.CountAsync(async (_, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2), d.Cluster.Time, token);
            return true;
        }).AsTask());
        await d.AdvanceAsync(0.2);
        await d.RemoveAsync(d.Workers[0]);
        Assert.Equal(2, await d.FinishAsync(reading));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Director_CutOffFromTheCluster_TheOtherIsUsed(bool isOneName)
    {
        await using var d = await Deployment.StartAsync(1);
        var first = await d.StartAsync(d.Add("director"));
        var second = d.Add("director");
        var client = d.Channel(isOneName ? "director:director.example:61000" : $"director:{first.Node.Address},{second.Node.Address}").CreateClient<IJobs>();
        await d.RunAsync(() => client.RunAsync(new Job()));
        await d.StartAsync(second);
        var successor = d.Add(Deployment.Role);
        successor.Before = b => b.Configuration["RpcNet:Cluster:Seeds:0"] = second.Node.Address.ToString();

        // Outside the cluster, the caller carries no news between the two sides.
        await d.Cluster.AdvanceUntilAsync(d.Cluster.RunAsync(() => d.Front.Get<IClusterMembership>().LeaveAsync().AsTask()), TimeSpan.FromSeconds(10));
        await d.Cluster.PartitionAsync([first.Name], [second.Name, d.Workers[0].Name, successor.Name]);
        await d.StartAsync(successor);
        await d.AdvanceAsync(isOneName ? 40 : 1);
        await d.RemoveAsync(d.Workers[0]);
        Assert.Equal(successor.Name, await d.RunAsync(() => client.RunAsync(new Job())));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Deadline_PassesInARetryPause_IsDeadlineExceeded(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(kind);
        await d.RunAsync(() => client.RunAsync(new Job()));
        d.OnJob = static (_, _, _) => throw new RpcFaultException(RpcStatusCode.Unavailable, "busy");
        var fault = await d.FaultAsync(() => client.WithTimeout(TimeSpan.FromMilliseconds(30)).RunAsync(new Job(JobKind.Read)));
        Assert.Equal((RpcStatusCode.DeadlineExceeded, true), (fault.Status, fault.MayHaveExecuted));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task CallAll_AMemberIsDrained_EveryServerHasAnOutcome(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(kind is TargetKind.Address or TargetKind.Name ? 1 : 2);
        var member = kind == TargetKind.Agents ? d.Of(Deployment.Hub)[0] : d.Workers[0];
        await d.Cluster.AdvanceUntilAsync(member.Get<IClusterMembership>().SetTagAsync("draining", "true").AsTask(), TimeSpan.FromSeconds(5));
        await d.AdvanceAsync(2);
        var channel = d.Channel(kind);
        var outcomes = await d.RunAsync(() => channel.CallAllAsync<IJobs, string>(static (jobs, token) => jobs.ReadAsync(new Job(), token)).AsTask());
        Assert.Equal(channel.Endpoints, outcomes.Select(static o => o.Endpoint));
        Assert.Equal(d.Workers.Select(static w => w.Name), outcomes.Where(static o => o.Succeeded).Select(static o => o.Result));
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Channel_Aborted_EndsItsOwnCallsOnly(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var channel = d.Channel(kind);
        var client = channel.CreateClient<IJobs>();
        var calls = JobKinds.Select(k => d.Cluster.RunAsync(() => client.RunAsync(new Job(k, 5000)))).ToList();
        var other = await d.BeginAsync(d.Client(kind), new Job(Milliseconds: 2000));
        await d.Cluster.AdvanceUntilAsync(d.Cluster.RunAsync(() => channel.AbortAsync("the test says so").AsTask()), TimeSpan.FromSeconds(1));
        foreach (var call in calls.Append(client.RunAsync(new Job())))
        {
            Assert.Contains("the test says so", (await d.FaultAsync(() => call)).Message, StringComparison.Ordinal);
        }

        await d.FinishAsync(other);
    }
}
