using System.Buffers;
using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using RpcNet.Serialization;

namespace RpcNet.Hosting.Tests.Admin;

/// <summary>What a watcher of 500 members is sent.</summary>
public sealed class ChangesTests
{
    private readonly Journal _journal = new(new(() => null!), new(() => null!), TimeProvider.System);
    private readonly RecentItems<AdminEvent> _events = new(2000);
    private readonly List<ObservedMember> _members = [.. Enumerable.Range(0, 500).Select(static i => new ObservedMember(Member(i)))];
    private readonly Changes _changes = new(new WatchRequest { Follow = true, Traffic = true, Events = true, Calls = 1 });
    private int _questions;

    [Fact]
    public void Members_AreSentOnce_AndThenThoseThatChange()
    {
        var first = Next()!;
        Assert.Equal(500, first.Members.Count);
        Assert.InRange(SizeOf(first), 10_000, 150_000);
        Assert.Null(Next());

        Update(7, Member(7) with { State = MemberState.Failed });
        var changed = Next()!;
        Assert.Equal((MemberState.Failed, "worker-7"), (Assert.Single(changed.Members).State, changed.Members[0].Id));
        Assert.InRange(SizeOf(changed), 50, 500);

        _members.RemoveAt(7);
        var view = ClusterView.Empty.Apply(first).Apply(changed).Apply(Next()!);
        Assert.Equal(499, view.Members.Count);
        Assert.Null(Next());
    }

    [Fact]
    public void Numbers_ThatOnlyTremble_AreNotSent()
    {
        Next();
        var member = Member(0);
        foreach (var phi in (double[])[0.1, 0.9, 0.4])
        {
            _members[0].RoundTrip = TimeSpan.FromMilliseconds(1 + phi / 10);
            _members[0].Update(member, TimeProvider.System.GetUtcNow() - TimeSpan.FromHours(2), phi, []);
            Assert.Equal(phi == 0.1, Next() is not null);
        }

        _members[0].Update(member, TimeProvider.System.GetUtcNow() - TimeSpan.FromHours(2), 3.14, []);
        Assert.Equal(3.1, Next()!.Members[0].Phi);
    }

    [Fact]
    public void Traffic_OfMembersOfTheLastRelease_IsTheGrowthSinceTheLastMessage()
    {
        // Somebody else has measured before, so the counts don't begin at 0.
        Answer(calls: 1_000_000, at: 10);
        Assert.Null(Next()?.Traffic);
        Answer(calls: 1_000_050, at: 15);
        var busy = Next()!;
        Assert.Equal(500 * 5, busy.Traffic!.Methods.Count);
        Assert.All(busy.Traffic.Methods, static m => Assert.Equal((50, 50, TimeSpan.FromSeconds(5)), (m.Calls[RpcStatusCode.Ok], m.Durations.Values.Sum(), m.Interval)));
        Assert.InRange(SizeOf(busy), 10_000, 400_000);

        Answer(calls: 1_000_050, at: 20);
        Assert.Empty(Next()!.Traffic!.Methods);
        Assert.Null(Next());
    }

    [Fact]
    public void Watchers_BeforeTheMembersMeasure_GetNoCallsOfThePast()
    {
        foreach (var member in _members)
        {
            member.Last = new Answer(new MemberReport(), TimeSpan.FromSeconds(1));
        }

        _questions++;
        Next();
        Answer(calls: 1_000_000, at: 2);
        Assert.Null(Next()?.Traffic);
        Answer(calls: 1_000_001, at: 3);
        Assert.Equal(1, Next()!.Traffic!.Methods[0].Calls[RpcStatusCode.Ok]);
    }

    [Fact]
    public void Traffic_OfAMemberThatNoLongerAnswers_IsUnknown()
    {
        Answer(calls: 10, at: 1);
        AddWindows();
        _members[3].Problem = "it doesn't answer in time";

        var traffic = Next()!.Traffic!;

        Assert.Equal((499 * 5, 499), (traffic.Methods.Count, traffic.Calls!.RunningCount));
        Assert.Equal(["worker-3"], traffic.Calls.Unlisted);
    }

    [Fact]
    public void Watcher_OfTheLastRelease_GetsNoWindows_BecauseItAddsRowsUp()
    {
        var old = new Changes(new WatchRequest { Follow = true, Traffic = true });
        Answer(calls: 10, at: 1);
        AddWindows();
        Assert.Null(Next(old)!.Traffic);

        Answer(calls: 13, at: 2);
        AddWindows();

        Assert.Equal([3], Next(old)!.Traffic!.Methods.Select(static m => m.Calls[RpcStatusCode.Ok]).Distinct());
    }

    [Fact]
    public void Events_AreSentOnce()
    {
        _events.Add(new AdminEvent { Observer = "a", Text = "1" });
        Assert.Equal("1", Assert.Single(Next()!.Events).Text);
        Assert.Null(Next());
        _events.Add(new AdminEvent { Observer = "a", Text = "2" });
        Assert.Equal("2", Assert.Single(Next()!.Events).Text);
    }

    [Fact]
    public void Failures_FromBeforeTheObserverJoined_HaveTheTimeOfTheOldestMember()
    {
        var joined = TimeProvider.System.GetUtcNow();
        var history = new ClusterObserver.History(Witness: null, ObservedSince: joined.AddSeconds(10));
        var id = new NodeId("worker-7");
        Assert.Equal(joined, history.Correct(id, joined));
        history.Failures["worker-7"] = joined.AddHours(-3);
        Assert.Equal(joined.AddHours(-3), history.Correct(id, joined));

        // It has come back and failed again.
        Assert.Equal(joined.AddSeconds(20), history.Correct(id, joined.AddSeconds(20)));
    }

    private static ClusterMember Member(int i) => new()
    {
        Id = new NodeId($"worker-{i}"),
        Generation = 1,
        Incarnation = 0,
        Address = new IPEndPoint(IPAddress.Parse("10.0.0.1"), 1000 + i),
        Tags = new Dictionary<string, string> { ["role"] = "worker", ["zone"] = "eu-1", ["gpu"] = "true" }.ToFrozenDictionary(),
    };

    private static int SizeOf(ClusterUpdate update)
    {
        var writer = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(writer, update);
        TestContext.Current.TestOutputHelper?.WriteLine($"{update.Members.Count} members, {update.Traffic?.Methods.Count} methods: {writer.WrittenCount} bytes");
        return writer.WrittenCount;
    }

    private void AddWindows() => _members.ForEach(static m => m.Last = m.Last! with
    {
        Report = m.Last.Report with { Recent = new() { Methods = m.Last.Report.Methods!, Calls = new() { RunningCount = 1 } } },
    });

    private ClusterUpdate? Next(Changes? changes = null) =>
        (changes ?? _changes).Next(new ClusterObserver.Round(_questions, [.. _members], _events), _journal, new ClusterUpdate { Observer = "worker-0", HasQuorum = true });

    private void Update(int i, ClusterMember member) => _members[i].Update(member, TimeProvider.System.GetUtcNow(), phi: null, []);

    private void Answer(long calls, int at)
    {
        _questions++;
        foreach (var member in _members)
        {
            member.Last = new Answer(
                new MemberReport
                {
                    Methods = [.. Enumerable.Range(0, 5).Select(m => new MethodTraffic
                    {
                        Member = member.Info.Id,
                        Method = $"shop.v1.Orders/Method{m}",
                        Calls = { [RpcStatusCode.Ok] = calls },
                        Durations = Enumerable.Range(30, 10).ToDictionary(static b => b, _ => calls / 10),
                    })],
                },
                TimeSpan.FromSeconds(at));
        }
    }
}
