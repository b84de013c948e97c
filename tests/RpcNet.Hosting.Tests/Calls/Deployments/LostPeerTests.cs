using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Only proof, or a long time, ends a call.</summary>
[Tier(Tier.CI)]
public sealed class LostPeerTests : TargetTests
{
    [Theory]
    [MemberData(nameof(All))]
    public async Task Worker_Killed_FailsItsCallsAtOnce(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var calls = await BeginAllAsync(d, kind, JobKinds.Where(static k => !new Job(k).IsIdempotent));

        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.AdvanceAsync(0.1);

        Assert.All(calls, AssertLost);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Caller_Killed_HasItsHandlersCancelledAtOnce(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var caller = await d.StartAsync(d.Add("caller"));
        await d.AdvanceAsync(1);
        var client = caller.Get<IRpcChannelFactory>().Create(d.Target(kind)).CreateClient<IJobs>();
        await d.BeginAsync(client, new Job(Milliseconds: 100_000));
        Assert.Equal(1, d.Workers[0].Running);

        await d.Cluster.KillAsync(caller.Name);
        await d.AdvanceAsync(0.1);

        Assert.Equal(0, d.Workers[0].Running);
    }

    [Theory]
    [MemberData(nameof(All))]
    public async Task Worker_ThatVanishes_LosesItsCallsOnBothSidesAtThePauseTimeout(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(1);
        var calls = await BeginAllAsync(d, kind, [JobKind.Write, JobKind.Converse]);

        await d.CutOffAsync(d.Workers[0]);
        await d.AdvanceAsync(38);
        Assert.Equal((2, 0), (d.Workers[0].Running, calls.Count(static call => call.IsCompleted)));
        await d.AdvanceAsync(3);

        Assert.All(calls, AssertLost);
        Assert.Equal(0, d.Workers[0].Running);
    }

    [Theory]
    [InlineData(TargetKind.Name)]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Director)]
    [InlineData(TargetKind.Agents)]
    public async Task Worker_ThatVanishes_HasItsRepeatableCallsMovedAtTheIdleTimeout(TargetKind kind)
    {
        await using var d = await Deployment.StartAsync(2);
        var client = d.Channel(kind).CreateClient<IJobs>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(60) });
        await d.BeginAsync(client, new Job(JobKind.Resumable, 100_000), count: 4);
        await d.BeginAsync(client, new Job(JobKind.Read, 100_000), count: 4);
        Assert.InRange(d.Workers[0].Running, 1, 7);

        await d.CutOffAsync(d.Workers[0]);
        await d.AdvanceAsync(3);

        Assert.Equal(8, d.Workers[1].Running);
    }

    [Theory]
    [InlineData(TargetKind.Address)]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Agents)]
    public async Task Worker_ThatVanishesWithAPauseTimeoutOfZero_LosesItsCallsAtTheIdleTimeout(TargetKind kind)
    {
        await using var d = new Deployment();
        Replica[] hosts = [d.Front, d.Add(Deployment.Hub), d.Add(Deployment.Role)];
        foreach (var host in hosts)
        {
            host.Before = static builder => builder.Configuration["RpcNet:Transport:PauseTimeout"] = "00:00:00";
            await d.StartAsync(host);
        }

        await d.AdvanceAsync(1);
        var calls = await BeginAllAsync(d, kind, [JobKind.Write]);

        await d.CutOffAsync(d.Workers[0]);
        await d.AdvanceAsync(3);

        Assert.All(calls, AssertLost);
        Assert.Equal(0, d.Workers[0].Running);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Role_WhoseMembersHaveLeftOrCrashed_FailsAtOnce(bool hasCrashed)
    {
        await using var d = await Deployment.StartAsync(1);
        var client = d.Client(TargetKind.Cluster);
        await d.RunAsync(() => client.RunAsync(new Job()));
        await (hasCrashed ? d.Cluster.KillAsync(d.Workers[0].Name) : d.RemoveAsync(d.Workers[0]));
        await d.AdvanceAsync(15);

        var call = await d.BeginAsync(client, new Job());

        Assert.Contains("No server matches", call.Exception?.InnerException?.Message);
    }

    [Fact]
    public async Task Member_ThatRestartsWithoutAWord_LosesItsCallsWhenItHasJoined()
    {
        await using var d = await Deployment.StartAsync(1);
        var calls = await BeginAllAsync(d, TargetKind.Cluster, [JobKind.Write]);
        d.Cluster.Network.Isolate((Testing.InMemory.InMemoryTransport)d.Workers[0].Transport.Engine);
        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.AdvanceAsync(10);
        Assert.False(calls[0].IsCompleted);

        await d.StartAsync(d.Workers[0]);
        await d.AdvanceAsync(2);

        Assert.All(calls, AssertLost);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 40)]
    public async Task Worker_ThatOnlyTheCallerCannotReach_IsAwaitedOnlyIfTheTargetHasWorked(bool hasWorked, int seconds)
    {
        await using var d = await Deployment.StartAsync(1);
        await d.StartAsync(d.Add("director"));
        await d.AdvanceAsync(1);
        var client = d.Client(TargetKind.Director).WithTimeout(TimeSpan.FromMinutes(2));
        await d.RepeatAsync(hasWorked ? 1 : 0, _ => client.RunAsync(new Job()));
        var hidden = await d.StartAsync(d.Add(Deployment.Role));
        await d.AdvanceAsync(1);
        await d.Cluster.PartitionAsync([d.Front.Name], [hidden.Name]);
        await d.RemoveAsync(d.Workers[0]);
        await d.AdvanceAsync(1);
        var began = d.Cluster.Time.GetTimestamp();

        var fault = await d.FaultAsync(() => client.RunAsync(new Job()));

        Assert.Contains("no answer within 5 s", fault.Message);
        Assert.InRange(d.Cluster.Time.GetElapsedTime(began).TotalSeconds, seconds - 1, seconds + 6);
    }

    [Fact]
    public async Task Stop_DoesNotWaitForAVanishedCallerWithoutCalls()
    {
        await using var d = await Deployment.StartAsync(1);
        await d.RunAsync(() => d.Client(TargetKind.Cluster).RunAsync(new Job()));
        await d.CutOffAsync(d.Front);
        var began = d.Cluster.Time.GetTimestamp();

        await d.RemoveAsync(d.Workers[0]);

        Assert.InRange(d.Cluster.Time.GetElapsedTime(began).TotalSeconds, 0, 6);
    }

    [Fact]
    public async Task Server_AtItsLimitOfConnections_DropsASilentClientForANewOne()
    {
        await using var d = await Deployment.StartAsync(
            1, static worker => worker.Before = static builder => builder.Configuration["RpcNet:Server:MaxConnections"] = "2");
        var address = d.Target(TargetKind.Address);
        Replica[] callers = [await d.StartAsync(d.Add("caller")), await d.StartAsync(d.Add("caller"))];
        var clients = callers.Select(c => c.Get<IRpcChannelFactory>().Create(address).CreateClient<IJobs>()).ToList();

        // The director has the other connection.
        await d.RunAsync(() => clients[0].RunAsync(new Job()));
        await d.FaultAsync(() => clients[1].RunAsync(new Job()));
        await d.CutOffAsync(callers[0]);
        await d.AdvanceAsync(3);

        Assert.Equal(d.Workers[0].Name, await d.RunAsync(() => clients[1].RunAsync(new Job())));
    }

    private static async Task<List<Task<string[]>>> BeginAllAsync(Deployment d, TargetKind kind, IEnumerable<JobKind> jobs)
    {
        var client = d.Channel(kind).CreateClient<IJobs>(new RpcCallOptions { Timeout = TimeSpan.FromSeconds(200) });
        List<Task<string[]>> calls = [];
        foreach (var job in jobs)
        {
            calls.Add(await d.BeginAsync(client, new Job(job, Milliseconds: 100_000)));
        }

        Assert.Equal(calls.Count, d.Workers[0].Running);
        return calls;
    }

    private static void AssertLost(Task call)
    {
        var fault = Assert.IsType<RpcFaultException>(call.Exception?.InnerException);
        Assert.Equal((RpcStatusCode.Unavailable, true), (fault.Status, fault.MayHaveExecuted));
    }
}
