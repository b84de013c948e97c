using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Agents;

/// <summary>An agent whose member goes away.</summary>
[Tier(Tier.CI)]
public sealed class MoveTests : TargetTests
{
    public static MatrixTheoryData<string, bool> Plans { get; } = new(["stop", "drain", "replace"], [false, true]);

    [Theory]
    [MemberData(nameof(Plans))]
    public async Task Member_GoesAsPlanned_NoCallFails(string plan, bool isCalledByHub)
    {
        await using var d = await StartAsync(agents: 1);
        var hub = HolderOf(d);
        var other = d.Of(Deployment.Hub).Single(h => h != hub);
        var client = isCalledByHub ? other.Get<IJobs>() : d.Client(TargetKind.Agents);
        var load = d.Cluster.RunAsync(() => Task.WhenAll(Enumerable.Range(0, 140).Select(async i =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(37 * i), d.Cluster.Time);
            return await client.RunAsync(new Job(JobKinds[i % JobKinds.Length], i < 7 ? 6000 : 20));
        })));
        await d.AdvanceAsync(0.5);
        if (plan == "replace")
        {
            other.IsListed = false;
            other = await d.StartAsync(d.Add(Deployment.Hub));
        }

        await (plan == "drain" ? DrainAsync(d, hub) : d.RemoveAsync(hub));
        await d.FinishAsync(load);

        Assert.Equal(140, d.Runs.Count);
        Assert.Same(other, HolderOf(d));
    }

    [Theory]
    [InlineData("kill")]
    [InlineData("pause")]
    [InlineData("cut off")]
    public async Task Member_Fails_TheAgentIsBackInFiveSecondsAndSafeCallsGoOn(string accident)
    {
        await using var d = await StartAsync(agents: 1);
        var hub = HolderOf(d);
        var client = d.Client(TargetKind.Agents);
        var calls = JobKinds.Select(k => new Job(k, 2000)).ToDictionary(static j => j, j => d.Cluster.RunAsync(() => client.RunAsync(j)));
        await d.AdvanceAsync(1);

        await (accident == "kill" ? d.Cluster.KillAsync(hub.Name)
            : accident == "pause" ? d.Cluster.PauseAsync(hub.Name)
            : d.Cluster.PartitionAsync([hub.Name], [d.Workers[0].Name]));
        await d.AdvanceAsync(4.4);

        Assert.True((await d.BeginAsync(client, new Job())).IsCompletedSuccessfully);
        await d.AdvanceAsync(2);
        Assert.All(calls.Where(static call => call.Key.IsIdempotent), static call => Assert.True(call.Value.IsCompletedSuccessfully));

        // The other calls wait for a member that is only silent.
        Assert.Equal(accident == "kill", calls.All(static call => call.Value.IsCompleted));
        await d.Cluster.AdvanceAsync(TimeSpan.FromSeconds(35));
        Assert.All(calls, static call => Assert.True(call.Key.IsIdempotent
            ? call.Value.IsCompletedSuccessfully
            : call.Value.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.Unavailable, MayHaveExecuted: true }));
    }

    [Theory]
    [InlineData("caller", "Production")]
    [InlineData("hub", "Production")]
    [InlineData("agent", "Production")]
    [InlineData("hub", "Development")]
    [InlineData("agent", "Development")]
    public async Task Call_AProcessIsPaused_GoesOn(string who, string environment)
    {
        await using var d = await StartAsync(agents: 1, hubs: 1, environment: environment);
        var paused = (who == "caller" ? d.Front : who == "hub" ? HolderOf(d) : d.Workers[0]).Name;
        var calls = await d.BeginAsync(d.Client(TargetKind.Agents), new Job(Milliseconds: 12_000));

        await d.Cluster.PauseAsync(paused);
        await d.AdvanceAsync(10);
        await d.Cluster.ResumeAsync(paused);

        Assert.Equal([d.Workers[0].Name], await d.FinishAsync(calls));
    }

    [Fact]
    public async Task Stop_AHandlerIgnoresItsCancellation_DoesNotWaitForIt()
    {
        await using var d = await StartAsync(agents: 1, hubs: 1);
        d.OnJob = (_, _, _) => Task.Delay(TimeSpan.FromSeconds(20), d.Cluster.Time, CancellationToken.None);
        using var source = new CancellationTokenSource(TimeSpan.FromSeconds(1), d.Cluster.Time);
        await d.RunAsync(() => Task.WhenAny(d.Client(TargetKind.Agents).RunAsync(new Job(), source.Token)));
        var started = d.Cluster.Time.GetTimestamp();

        await d.RemoveAsync(HolderOf(d));

        Assert.InRange(d.Cluster.Time.GetElapsedTime(started).TotalSeconds, 0, 2);
    }

    [Fact]
    public async Task Agent_OneAddressIsSilentAndTheOtherRefusesAtFirst_DoesNotWaitForTheSilentOne()
    {
        await using var d = await StartAsync(agents: 1, hubs: 1, "AcceptedAgents:MaxAgents=1");
        var full = HolderOf(d);
        var silent = await d.StartAsync(d.Add(Deployment.Hub));
        await d.Cluster.PauseAsync(silent.Name);
        await d.StartAsync(d.Add(Deployment.Role));
        await d.AdvanceAsync(0.7);

        await d.RemoveAsync(d.Workers[0]);
        await d.AdvanceAsync(2);

        Assert.Equal(1, CountAt(full));
    }

    [Fact]
    public async Task Member_CutOffFromTheCluster_SendsItsAgentsAway()
    {
        await using var d = await StartAsync(agents: 1);
        await d.AdvanceAsync(15);
        var hub = HolderOf(d);

        await d.Cluster.PartitionAsync([hub.Name], d.Of(Deployment.Hub).Append(d.Front).Except([hub]).Select(static r => r.Name));
        await d.AdvanceAsync(20);

        Assert.NotSame(hub, HolderOf(d));
        await d.RunAsync(() => d.Client(TargetKind.Agents).RunAsync(new Job()));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public async Task Stop_WithIdleAgents_DoesNotWait(int hubs, bool wereCalled)
    {
        await using var d = await StartAsync(agents: 3, hubs);
        await d.FinishAsync(await d.BeginAsync(d.Client(TargetKind.Agents), new Job(), wereCalled ? 12 : 0));
        var started = d.Cluster.Time.GetTimestamp();

        await d.RemoveAsync(d.Of(Deployment.Hub).MaxBy(CountAt)!);

        Assert.InRange(d.Cluster.Time.GetElapsedTime(started).TotalSeconds, 0, 1);
    }

    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(2, 0, 0)]
    [InlineData(2, 8000, 1)]
    public async Task Drain_WaitsForRelayedCallsOnly(int hubs, int milliseconds, int busy)
    {
        await using var d = await StartAsync(agents: 1, hubs);
        var hub = HolderOf(d);
        var calls = await d.BeginAsync(d.Client(TargetKind.Agents), new Job(Milliseconds: milliseconds));

        await DrainAsync(d, hub);
        await d.AdvanceAsync(3);

        Assert.Equal(busy, hub.Get<AgentHub>().BusyTunnels);
        await d.FinishAsync(calls);
        await d.AdvanceAsync(0.1);
        Assert.Equal(0, hub.Get<AgentHub>().BusyTunnels);
    }

    [Fact]
    public async Task OnlyMember_Drained_KeepsItsAgentsAndTakesNewOnes()
    {
        await using var d = await StartAsync(agents: 1, hubs: 1);
        await DrainAsync(d, HolderOf(d));
        await d.StartAsync(d.Add(Deployment.Role));
        await d.AdvanceAsync(10);

        var served = await d.FinishAsync(await d.BeginAsync(d.Client(TargetKind.Agents), new Job(Milliseconds: 100), 10));

        Assert.Equal(2, served.Distinct().Count());
    }

    [Fact]
    public async Task Address_TakenByAHubOfAnotherCluster_GetsNoCalls()
    {
        await using var d = await StartAsync(agents: 1, hubs: 1);
        var hub = HolderOf(d);
        var client = d.Client(TargetKind.Agents);
        await d.RunAsync(() => client.RunAsync(new Job()));

        await d.Cluster.KillAsync(hub.Name);
        hub.Before += static builder => builder.Configuration["RpcNet:Cluster:ClusterName"] = "other";
        await d.StartAsync(hub);
        await d.AdvanceAsync(4);

        Assert.Equal(1, CountAt(hub));
        await d.FaultAsync(() => client.RunAsync(new Job()));
        Assert.Single(d.Runs);
    }

    [Fact]
    public async Task Stop_CallsOutlastTheDrain_SafeOnesMoveAndTheOthersFail()
    {
        await using var d = await StartAsync(agents: 1);
        var client = d.Client(TargetKind.Agents);
        var calls = JobKinds.Select(k => new Job(k, 30_000)).ToDictionary(static j => j, j => d.Cluster.RunAsync(() => client.RunAsync(j)));
        await d.AdvanceAsync(1);

        await d.RemoveAsync(HolderOf(d));
        await d.AdvanceAsync(32);

        Assert.All(calls, static call => Assert.True(call.Key.IsIdempotent
            ? call.Value.IsCompletedSuccessfully
            : call.Value.Exception?.InnerException is RpcFaultException { Status: RpcStatusCode.Unavailable, MayHaveExecuted: true }));
    }

    [Fact]
    public async Task OnlyMember_Restarts_CallsWaitForTheAgent()
    {
        await using var d = await StartAsync(agents: 1, hubs: 1);
        var hub = HolderOf(d);
        var client = d.Client(TargetKind.Agents);
        await d.RunAsync(() => client.RunAsync(new Job()));

        await d.Cluster.StopAsync(hub.Name);
        var calls = await d.BeginAsync(client, new Job());
        await d.StartAsync(hub);

        Assert.Equal([d.Workers[0].Name], await d.FinishAsync(calls));
    }

    [Fact]
    public async Task Agents_OfAKilledMember_ComeBackAtDifferentTimes()
    {
        await using var d = await StartAsync(agents: 8, hubs: 1);
        var first = HolderOf(d);
        var second = await d.StartAsync(d.Add(Deployment.Hub));
        await d.Cluster.KillAsync(first.Name);
        HashSet<int> counts = [];
        for (var i = 0; i < 250; i++)
        {
            await d.AdvanceAsync(0.02);
            counts.Add(CountAt(second));
        }

        Assert.Equal(8, counts.Max());
        Assert.InRange(counts.Count, 4, 9);
    }

    [Fact]
    public async Task Caller_WithMoreAgentsThanAConnectionHasStreams_ReachesAll()
    {
        await using var d = await StartAsync(agents: 5, hubs: 1, configure: static o => o.Server.MaxCallsPerConnection = 3);
        var channel = d.Channel(TargetKind.Agents);

        var outcomes = await d.RunAsync(() => channel.CallAllAsync<IJobs, string>(static (j, t) => j.ReadAsync(new Job(), t)).AsTask());

        Assert.Equal(d.Workers.Select(static w => w.Name), outcomes.Select(static o => o.Result));
    }

    [Theory]
    [InlineData(0, 0, "Call AcceptAgents()")]
    [InlineData(0, 1, "no agent is connected")]
    [InlineData(1, 1, "There are (name=jobs-1, tier=jobs)")]
    public async Task Call_WithoutAMatchingAgent_SaysWhy(int agents, int hubs, string reason)
    {
        await using var d = await StartAsync(agents, hubs);

        var fault = await d.FaultAsync(() => d.Channel("agents:gpu=true").CreateClient<IJobs>().RunAsync(new Job()));

        Assert.Equal((RpcStatusCode.Unavailable, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Contains(reason, fault.Message, StringComparison.Ordinal);
    }

    internal static async Task<Deployment> StartAsync(
        int agents, int hubs = 2, string setting = "Compression=None", string environment = "Production", Action<RpcNetOptions>? configure = null)
    {
        var d = new Deployment { AgentRoles = [Deployment.Role] };
        d.Front.Before = builder => builder.Configuration[$"RpcNet:{setting.Split('=')[0]}"] = setting.Split('=')[1];
        d.Front.Before += builder => builder.Environment.EnvironmentName = environment;
        d.Front.Before += builder => builder.Services.Configure<RpcNetOptions>(o => configure?.Invoke(o));
        await d.StartAsync(d.Front);
        foreach (var hub in Enumerable.Range(0, hubs).Select(_ => d.Add(Deployment.Hub)))
        {
            hub.Before = d.Front.Before;
            hub.After = static builder => builder.Services.AddRpcClient<IJobs>("agents:name=jobs-1");
            await d.StartAsync(hub);
        }

        await d.AdvanceAsync(1);
        for (var i = 0; i < agents; i++)
        {
            var agent = d.Add(Deployment.Role);
            agent.Before = d.Front.Before;
            await d.StartAsync(agent);
        }

        await d.AdvanceAsync(3);
        return d;
    }

    internal static int CountAt(Replica hub) => hub.Get<AgentHub>().Agents.Count;

    private static Replica HolderOf(Deployment d) => d.Of(Deployment.Hub).Single(static hub => CountAt(hub) > 0);

    private static Task DrainAsync(Deployment d, Replica hub) =>
        d.Cluster.AdvanceUntilAsync(hub.Get<IClusterMembership>().SetTagAsync("draining", "true").AsTask(), TimeSpan.FromSeconds(5));
}
