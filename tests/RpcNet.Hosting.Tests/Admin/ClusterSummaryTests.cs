using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Hosting.Tests.Admin;

/// <summary>What the dashboard and the tool say about a cluster.</summary>
public sealed class ClusterSummaryTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);

    [Theory]
    [InlineData("alive alive", null, null)]
    [InlineData("alive draining", null, "w0")]
    [InlineData("failed suspect", null, "w1")]
    [InlineData("ejected starting", null, "w0")]
    [InlineData("starting draining", null, null)]
    [InlineData("draining draining", "No member with the role worker takes calls: w0 is draining and w1 is draining", null)]
    [InlineData("failed draining", "No member with the role worker takes calls: w0 has failed and w1 is draining", null)]
    [InlineData("", "No member with the role worker is left", null)]
    public void Role_NeedsActionWithoutAMemberThatTakesCalls_AndKnowsItsLastOne(string workers, string? problem, string? last)
    {
        var members = workers.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static (state, i) => Member($"w{i}", "worker", state));
        var summary = new ClusterSummary(ClusterView.Empty.Apply(Update([Member("d", "director"), .. members]) with { FormerRoles = ["job", "worker"] }));
        Assert.Equal(problem, summary.Problems.SingleOrDefault());
        Assert.Equal(last, summary.Roles.Single(static r => r.Name == "worker").FindLast()?.Name);
    }

    [Fact]
    public void Cluster_WithoutRoles_IsOneRole() => Assert.Equal(
        ["No member takes calls: a is draining"], new ClusterSummary(ClusterView.Empty.Apply(Update([Member("a", "", "draining")]))).Problems);

    [Theory]
    [InlineData(RpcStatusCode.Unavailable, 1, "failed with Unavailable (25 % of the calls)")]
    [InlineData(RpcStatusCode.Internal, 20, "failed with Internal (25 % of the calls, 20 s ago)")]
    [InlineData(RpcStatusCode.Internal, 61, null)]
    public void Calls_ThatFailed_AndThenSucceeded_AreAProblemForAMinute_WithoutTheirReason(RpcStatusCode status, int secondsAgo, string? outcome)
    {
        var row = new MethodTraffic
        {
            Member = "id-d",
            Method = "a/B",
            Interval = TimeSpan.FromSeconds(200),
            Calls = { [status] = 1, [RpcStatusCode.Ok] = 3 },
            Alarm = new(status, TimeSpan.FromSeconds(secondsAgo), HasRecovered: true),
            Reason = "No server takes calls.",
            IsWindow = true,
        };
        var healthy = row with { Member = "other", Calls = [], Running = 1 };
        var refused = row with { Method = "a/Full", Refused = 1, Refusals = new() { [status] = 1 } };
        var traffic = new Traffic { Callers = [row with { Target = "cluster:gpu" }], Methods = [row, healthy, refused] };

        var summary = Summarize(traffic);

        Assert.Equal(outcome is null ? [] : [$"Calls of a/B from d to cluster:gpu {outcome}", $"a/B at d {outcome}"], summary.Problems);
        Assert.Equal(outcome is null ? 0 : 1, Summarize(traffic with { Methods = [row] }).Problems.Count());
        Assert.Equal(outcome is null ? [] : [$"a/B at d {outcome}"], Summarize(new() { Methods = [row] }).Problems);
        Assert.StartsWith("Callers: 0.02 calls/s, 25 % fail. Servers: 0.04 calls/s", summary.Calls, StringComparison.Ordinal);

        static ClusterSummary Summarize(Traffic traffic) => new(ClusterView.Empty.Apply(Update([Member("d", "director")]) with { Traffic = traffic }));
    }

    [Fact]
    public void Calls_OfTheLastRelease_AreAddedUpForAMinute()
    {
        const string Problem = "Calls of a/B from d to cluster:gpu failed with Unavailable";
        var failed = Next(ClusterView.Empty.Apply(Update([Member("d", "director")])), 0, RpcStatusCode.Unavailable);
        var recovered = Next(failed, 10, RpcStatusCode.Ok);

        Assert.Equal([$"{Problem} (100 % of the calls). Nobody answers"], new ClusterSummary(failed).Problems);
        Assert.Equal([$"{Problem} (50 % of the calls, 20 s ago)"], new ClusterSummary(Next(recovered, 20)).Problems);
        Assert.Equal("Callers: 0.1 calls/s, 50 % fail. Servers: 0 calls/s", new ClusterSummary(Next(recovered, 20)).Calls);
        Assert.Empty(new ClusterSummary(Next(recovered, 61)).Problems);

        // An application's answer needs no action.
        Assert.Empty(new ClusterSummary(Next(recovered, 61, RpcStatusCode.NotFound)).Problems);

        static ClusterView Next(ClusterView view, int seconds, params RpcStatusCode[] calls)
        {
            var row = new MethodTraffic { Member = "id-d", Target = "cluster:gpu", Method = "a/B", Reason = "Nobody answers." };
            var rows = calls.Select(status => row with { Interval = TimeSpan.FromSeconds(1), Calls = new() { [status] = 1 } });
            return view.Apply(Update([]) with { Time = Now.AddSeconds(seconds), Traffic = new() { Callers = [.. rows] } });
        }
    }

    [Fact]
    public void Callers_ThatDoNotAnswer_AreCalledUnknown_NotFine()
    {
        var view = ClusterView.Empty.Apply(Update([Member("d", "director"), Member("mute", "worker")]));
        var summary = new ClusterSummary(view with { Traffic = new Traffic { UnmeasuredCallers = ["id-mute"] } });
        Assert.Equal("Callers: unknown. Servers: 0 calls/s", summary.Calls);
        Assert.Contains("calls made by mute (no answer)", summary.Unmeasured, StringComparison.Ordinal);
    }

    [Fact]
    public void Since_IsTheTimeInTheShownState_OrUnknown()
    {
        var (started, changed) = (Now.AddHours(-7), Now.AddMinutes(-1));
        var observed = new ObservedMember(Gossip("draining=true")) { Last = new Answer(new MemberReport { StartedAt = started }, default) };
        Assert.Equal((MemberCondition.Draining, null), Observe("draining=true"));
        Assert.Equal((MemberCondition.Draining, changed), Observe("draining=true", seen: changed));
        Assert.Equal((MemberCondition.Alive, started), Observe(""));
        Assert.Equal((MemberCondition.Alive, changed), Observe("", seen: changed));
        Assert.Equal((MemberCondition.Ejected, changed), Observe("", ejection: new Ejection { Member = "a", Reason = "slow", Since = changed }));

        // The member's own report is ahead of gossip.
        observed.Last = new Answer(new MemberReport { StartedAt = started, Drain = new DrainReport { IsDraining = true, ChangedAt = changed, Incarnation = 1 } }, default);
        Assert.Equal((MemberCondition.Draining, changed), Observe(""));

        (MemberCondition, DateTimeOffset?) Observe(string tags, DateTimeOffset? seen = null, Ejection? ejection = null)
        {
            observed.Update(Gossip(tags), Now, phi: null, ejection is null ? [] : [("d", ejection)], seen);
            return (observed.Info.GetCondition(), observed.Info.GetConditionSince());
        }
    }

    [Theory]
    [InlineData("", "draining=true", "a gets no new calls")]
    [InlineData("draining=true", "draining=false", "a gets calls again")]
    [InlineData("starting=host", "", "a is ready")]
    [InlineData("x=1 y=1", "x=2 z=1", "a now has the tags x=2, z=1 and no longer has the tag y")]
    public void Tags_Changed_AreOneSentence(string before, string after, string text) =>
        Assert.Equal(text, EventTexts.Describe(new TagsChanged(Now, Gossip(after), Gossip(before).Tags), static id => id.Value)?.Text);

    private static ClusterMember Gossip(string tags) => new()
    {
        Id = new NodeId("a"),
        Generation = 1,
        Incarnation = 0,
        Address = new IPEndPoint(IPAddress.Loopback, 1),
        Tags = tags.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToFrozenDictionary(static t => t.Split('=')[0], static t => t.Split('=')[1]),
    };

    private static ClusterUpdate Update(List<MemberInfo> members) => new() { Observer = "id-d", HasQuorum = true, Time = Now, Members = members };

    private static MemberInfo Member(string name, string role, string state = "alive") => new()
    {
        Id = $"id-{name}",
        Name = name,
        State = state switch { "failed" => MemberState.Failed, "suspect" => MemberState.Suspect, _ => MemberState.Alive },
        IsDraining = state == "draining",
        Ejected = state == "ejected" ? "by d: slow" : null,
        Tags = new() { ["role"] = role, [state] = "true" },
    };
}
