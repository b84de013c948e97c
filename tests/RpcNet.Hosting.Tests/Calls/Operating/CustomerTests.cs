using System.Diagnostics.Metrics;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Tests.Calls.Agents;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Operating;

/// <summary>Adding, losing and removing a customer's agent, with two hubs. The operator asks a third member.</summary>
[Tier(Tier.CI)]
public sealed class CustomerTests : TargetTests, IAsyncDisposable
{
    private readonly Deployment _d = new() { AgentRoles = [Deployment.Role, "metered"], AllowsAgentsTags = false };
    private readonly SharedSection _allowed = new("AcceptedAgents:AllowedTags");

    public static IEnumerable<ITheoryDataRow> Losses =>
        TestRun.Rows(new MatrixTheoryData<string, string>(
            ["jobs-1", "JOBS-*", "*"], ["kill", "pause", "cut off", "with its hub", "whole site"]));

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    [Theory]
    [InlineData("jobs-1=tier=jobs", "*=")]
    [InlineData("JOBS-*=TIER", null)]
    public async Task Permission_AddedAndRemoved_DecidesOverNewAndWaitingCalls(string permission, string? rest)
    {
        await StartAsync("*=", SlotTests.Limit(1));
        var client = _d.Client(TargetKind.Agents);
        await _d.FaultAsync(() => client.RunAsync(new Job()));
        await _d.AdvanceAsync(2);
        var events = await _d.AgentEventsAsync();
        Assert.Equal(2, events.Count(static e => e.Contains("may not claim the tag tier", StringComparison.Ordinal)));

        await _allowed.EditAsync(_d, permission);
        await _d.AdvanceAsync(4);
        var running = await _d.BeginAsync(client, new Job(Milliseconds: 3000));
        var waiting = await _d.BeginAsync(client.WithTimeout(TimeSpan.FromSeconds(8)), new Job());
        await _allowed.EditAsync(_d, rest is null ? [] : [rest]);

        await _d.FaultAsync(() => client.RunAsync(new Job()));
        await Assert.ThrowsAsync<RpcFaultException>(() => _d.FinishAsync(waiting));
        Assert.Equal(["jobs-1"], await running);
        Assert.Single(_d.Runs);
        Assert.True(await _d.LookAsync() is { Agents.Count: 0, AwayAgents: [] });
    }

    [Fact]
    public async Task Permission_WithAMistake_ChangesNothingOrIsExplained()
    {
        await StartAsync("jobs-1=tier");

        await _allowed.EditAsync(_d, "jobs 1=tier");
        Assert.Equal("jobs-1", await _d.RunAsync(() => _d.Client(TargetKind.Agents).RunAsync(new Job())));

        await _allowed.EditAsync(_d, "jobs-1=tire", "acme-*=tier");
        await _d.AdvanceAsync(15);
        Assert.Collection(
            await _d.ProblemsAsync(),
            static p => Assert.Matches("^The agent jobs-1 is missing. It was refused: .* tier=jobs", p),
            static p => Assert.Equal("The agent acme-* is missing. AllowedTags lists it, but no running member has seen it", p));
    }

    [Theory]
    [InlineData("*=tier", "*=tire")]
    [InlineData("*=tier", "acme-1=tier")]
    public async Task Edit_ThatLocksOutAnAgentWithoutNamingIt_IsAProblem(string before, string after)
    {
        await StartAsync(before);

        await _allowed.EditAsync(_d, after);
        await _d.AdvanceAsync(6);

        Assert.Matches("^The agent jobs-1 is missing. It was refused", Assert.Single(await _d.ProblemsAsync()));
    }

    [Fact]
    public async Task Agent_ThatNoLongerNeedsItsKey_IsStillMissed()
    {
        var agent = await StartAsync("jobs-1=tier");
        await _allowed.EditAsync(_d, "*=tier");

        await _d.Cluster.KillAsync(agent.Name);
        await _d.AdvanceAsync(10);

        Assert.Single(await _d.ProblemsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hub_CutOffForAMinute_MissesNoAgentOfTheOther(bool agentStops)
    {
        var agent = await StartAsync("*=tier");
        await _d.CutOffAsync(_d.Of(Deployment.Hub).Single(hub => hub != FindHolder()));
        await _d.AdvanceAsync(60);
        if (agentStops)
        {
            await _d.RemoveAsync(agent);
        }

        await _d.Cluster.HealAsync();
        await _d.AdvanceAsync(40);

        Assert.Empty(await _d.ProblemsAsync());
        Assert.DoesNotContain("The agent jobs-1 went missing", await _d.AgentEventsAsync());
    }

    [Theory]
    [MemberData(nameof(Losses))]
    public async Task Agent_LostWhileNobodyLooks_IsMissing(string key, string loss)
    {
        var agent = await StartAsync($"{key}=tier");
        var hub = FindHolder();
        var lostAt = _d.Cluster.Time.GetUtcNow();
        await (loss switch
        {
            "pause" => _d.Cluster.PauseAsync(agent.Name),
            "cut off" => _d.CutOffAsync(agent),
            "whole site" => _d.CutOffAsync(agent, hub),
            _ => _d.Cluster.KillAsync(agent.Name),
        });
        if (loss == "with its hub")
        {
            await _d.Cluster.KillAsync(hub.Name);
        }

        // Nobody hears from a lost site, so the cluster must first find that its hub has failed.
        var noticedWithin = loss == "whole site" ? 10 : 5;
        await _d.AdvanceAsync(noticedWithin + 5);

        var missing = Assert.Single((await _d.LookAsync()).AwayAgents);
        Assert.Equal((agent.Name, "missing", hub.Name), (missing.Name, missing.State, missing.Member));
        Assert.InRange(missing.LastSeen!.Value, lostAt, lostAt.AddSeconds(noticedWithin));
        Assert.NotNull(missing.CertificateExpires);
        Assert.Single(await _d.AgentEventsAsync(), "The agent jobs-1 went missing");
    }

    [Theory]
    [InlineData("jobs-1=tier", 2, "missing")]
    [InlineData("jobs-*=tier", 1, "missing")]
    [InlineData("jobs-*=tier", 2, "stopped")]
    [InlineData("*=tier", 1, "stopped")]
    public async Task Agent_ThatStops_IsMissingOnlyIfItsKeyHasNoOther(string permission, int agents, string state)
    {
        var agent = await StartAsync(permission);
        if (agents == 2)
        {
            await _d.StartAsync(_d.Add(Deployment.Role));
            await _d.AdvanceAsync(1);
        }

        await _d.RemoveAsync(agent);
        Assert.Equal(state, Assert.Single((await _d.LookAsync()).AwayAgents).State);
        Assert.Equal(state == "missing", await _d.ProblemsAsync() is [_]);

        await _d.StartAsync(agent);
        Assert.Empty((await _d.LookAsync()).AwayAgents);
        var events = (await _d.AgentEventsAsync()).Where(static e => e.StartsWith("The agent jobs-1", StringComparison.Ordinal));
        Assert.Equal("connected stopped connected", string.Join(' ', events.Select(static e => e.Split(' ')[3])));
    }

    [Fact]
    public async Task Hubs_RestartedInTurn_StillKnowWhoIsMissingUntilItIsEvicted()
    {
        await StartAsync("*=tier");
        var lost = await _d.StartAsync(_d.Add("metered"));
        await _d.AdvanceAsync(1);
        Assert.Equal([0, 0], MeasureMissing(lost));
        await _d.Cluster.KillAsync(lost.Name);
        await _d.AdvanceAsync(10);

        foreach (var hub in _d.Of(Deployment.Hub))
        {
            await _d.RestartAsync(hub);
            await _d.AdvanceAsync(2);
        }

        await _d.AdvanceAsync(5);
        Assert.Matches(@"^The agent metered-2 is missing. It was last seen \d\d s ago$", Assert.Single(await _d.ProblemsAsync()));
        Assert.Equal([1, 1], MeasureMissing(lost));

        await EvictAsync(lost.Name);
        Assert.Empty(await _d.ProblemsAsync());
        Assert.Empty(MeasureMissing(lost));
    }

    [Fact]
    public async Task Agent_WithItsOwnKey_IsMissingUntilTheKeyIsRemoved()
    {
        await _d.RemoveAsync(await StartAsync("jobs-1=tier"));
        await _d.AdvanceAsync(1);

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => EvictAsync("jobs-1"));
        Assert.Contains("Remove that key", fault.Message, StringComparison.Ordinal);

        await _allowed.EditAsync(_d, "*=tier");
        Assert.Empty((await _d.LookAsync()).AwayAgents);
    }

    private static List<int> MeasureMissing(Replica agent)
    {
        List<int> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "rpcnet.agent.missing")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => values.AddRange(agent.Name.Equals(tags[1].Value) ? [value] : []));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    private Task<ActionResult> EvictAsync(string name) =>
        _d.RunAsync(() => _d.Front.Get<IAdminService>().EvictAsync(new() { Member = name }).AsTask());

    private Replica FindHolder() => _d.Of(Deployment.Hub).Single(static hub => MoveTests.CountAt(hub) > 0);

    private async Task<Replica> StartAsync(string permission, Action<Replica>? configureAgent = null)
    {
        await _d.StartAsync(_d.Front);
        await _allowed.EditAsync(_d, permission);
        for (var i = 0; i < 2; i++)
        {
            var hub = _d.Add(Deployment.Hub);
            _allowed.AddTo(hub);
            await _d.StartAsync(hub);
        }

        // A hub that is still joining would send the agent on, which is an event too.
        var hubs = _d.Of(Deployment.Hub).ConvertAll(static hub => hub.Get<IClusterMembership>());
        await _d.Cluster.AdvanceUntilAsync(
            () => hubs.TrueForAll(static h => h is { HasQuorum: true, Members.Length: 3 }), TimeSpan.FromSeconds(10));
        var agent = _d.Add(Deployment.Role);
        configureAgent?.Invoke(agent);
        await _d.StartAsync(agent);
        await _d.AdvanceAsync(2);
        return agent;
    }
}
