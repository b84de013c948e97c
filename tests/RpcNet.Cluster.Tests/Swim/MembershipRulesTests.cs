using RpcNet.Cluster.Swim;
using RpcNet.Simulator.Simulation;
using static RpcNet.Cluster.Tests.Swim.MachineHarness;

namespace RpcNet.Cluster.Tests.Swim;

public class MembershipRulesTests
{
    private static readonly MemberRecord A = Peer("a", 2);
    private static readonly MemberRecord B = Peer("b", 3);

    [Fact]
    public void Restart_OldLifeFailsBeforeTheNewOneJoins()
    {
        var h = new MachineHarness().Start(A, B);

        var restarted = Peer("a", 2, generation: 2);
        h.Receive(restarted, MessageKind.Gossip, updates: MemberUpdate.Alive(restarted));

        Assert.Equal(
            [(SwimEventKind.Failed, 1ul), (SwimEventKind.Joined, 2ul)],
            h.Events.Where(e => e.Record?.Id == A.Id).Select(e => (e.Kind, e.Record!.Generation)));
    }

    [Fact]
    public void OldGeneration_IsIgnored()
    {
        var h = new MachineHarness().Start(Peer("a", 2, generation: 5));

        h.Receive(B, MessageKind.Gossip, updates: [MemberUpdate.Alive(A), MemberUpdate.Left(A.Identity, 9)]);

        Assert.Equal((5ul, MemberState.Alive), (h.Entry("a").Generation, h.Entry("a").State));
    }

    [Fact]
    public void Left_IsFinalForItsGeneration()
    {
        var h = new MachineHarness().Start(A, B);
        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Left(A.Identity, 1));

        h.Receive(B, MessageKind.Gossip, updates: MemberUpdate.Alive(Peer("a", 2, incarnation: 50)));
        Assert.Equal(MemberState.Left, h.Entry("a").State);
        var restarted = Peer("a", 2, generation: 2);
        h.Receive(restarted, MessageKind.Gossip, updates: MemberUpdate.Alive(restarted));

        Assert.Equal(MemberState.Alive, h.Entry("a").State);
        Assert.Equal([SwimEventKind.Left, SwimEventKind.Joined], h.Events.Where(e => e.Record?.Id == A.Id).Select(e => e.Kind));
    }

    public static TheoryData<string> NewRecords => ["a newcomer", "a restart", "other tags", "another address"];

    [Theory]
    [MemberData(nameof(NewRecords))]
    public void Record_ThatAnotherMemberTellsOf_CountsWhenItsOwnerSaysSo(string what)
    {
        var h = new MachineHarness().Start(A, B, Peer("c", 4), Peer("d", 5), Peer("e", 6));
        var record = what switch
        {
            "a newcomer" => Peer("x", 7),
            "a restart" => Peer("a", 2, generation: 2),
            "other tags" => Peer("a", 2, 1, 2, ("role", "worker")),
            _ => Peer("a", 7, incarnation: 2),
        };

        for (var i = 0; i < 100; i++)
        {
            h.Receive(B, MessageKind.Gossip, updates: MemberUpdate.Alive(record));
            h.Run(TimeSpan.FromMilliseconds(30));
        }

        Assert.False(h.Machine.Table.TryGet(record.Id, out var entry) && entry.Record == record);
        var (to, question, _) = h.SentOf(MessageKind.Ping).Last(s => s.Message.Target == new NodeIdentity(record.Id, 0));
        Assert.Equal(record.Address, to);

        h.Receive(record, MessageKind.Mismatch, question.Sequence, question.Target, updates: MemberUpdate.Alive(record));
        h.Run(what == "another address" ? 2 * h.Options.ProbeTimeout : TimeSpan.Zero);

        Assert.Same(record, h.Entry(record.Id.Value).Record);
    }

    [Fact]
    public void Record_OfAProcessThatOnlyTheLocalNodeCannotReach_CountsWhenAQuarterOfTheMembersTellOfIt()
    {
        var others = Enumerable.Range(2, 7).Select(i => Peer($"m{i}", i)).ToArray();
        var h = new MachineHarness(o => o.ProbeInterval = TimeSpan.FromSeconds(1)).Start(others);
        var newcomer = MemberUpdate.Alive(Peer("x", 20));
        h.Receive(others[0], MessageKind.Gossip, updates: newcomer);
        h.Receive(others[1], MessageKind.Gossip, updates: newcomer);
        h.Run(TimeSpan.FromSeconds(2));

        h.Receive(others[0], MessageKind.Gossip, updates: newcomer);
        Assert.Equal(0, h.CountOf(SwimEventKind.Joined));
        h.Receive(others[2], MessageKind.Gossip, updates: newcomer);

        Assert.Equal(1, h.CountOf(SwimEventKind.Joined));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Departure_ThatAnotherMemberTellsOf_CountsUnlessTheMemberAnswers(bool answers)
    {
        var h = new MachineHarness(o => o.SuspicionMultiplier = 20).Start(A, B);

        h.Receive(B, MessageKind.Gossip, updates: MemberUpdate.Left(A.Identity, 1));
        Assert.Equal(MemberState.Alive, h.Entry("a").State);
        if (answers)
        {
            h.Receive(A, MessageKind.Ack, h.SentOf(MessageKind.Ping).Last(s => s.Message.Target == A.Identity).Message.Sequence, A.Identity);
        }

        h.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(answers, h.Entry("a").IsLive);
    }

    [Fact]
    public void Generation_FromTheFuture_IsIgnored()
    {
        var h = new MachineHarness(generation: 100).Start(A, B);
        var afterADay = 100 + (ulong)TimeSpan.FromHours(25).TotalMilliseconds;

        h.Receive(B, MessageKind.Gossip, updates: [MemberUpdate.Left(new NodeIdentity(A.Id, afterADay), 1), MemberUpdate.Left(new NodeIdentity(new NodeId("local"), afterADay), 1)]);
        h.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(A.Generation, h.Entry("a").Generation);
        Assert.Equal(100ul, h.Machine.Local.Generation);
    }

    /// <summary>Others can't make a member restart by inventing a later life of it, or its departure.</summary>
    [Theory]
    [InlineData(1, 100)]
    [InlineData(3, 501)]
    public void LaterLife_OfTheLocalNode_CountsWhenMoreMembersTellOfItThanProbeThisProcess(int claims, ulong generation)
    {
        MemberRecord[] others = [A, B, Peer("c", 4), Peer("d", 5)];
        var h = new MachineHarness(generation: 100).Start(others);
        h.Receive(others[3], MessageKind.Ping, 1, h.Machine.Local.Identity);

        foreach (var other in others.Take(claims))
        {
            h.Receive(other, MessageKind.Gossip, updates: MemberUpdate.Left(new NodeIdentity(new NodeId("local"), 500), 1));
        }

        Assert.Equal(generation, h.Machine.Local.Generation);
    }

    [Fact]
    public void LaterLife_ThatNeverWas_GivesWayToTheMemberItself()
    {
        var h = new MachineHarness(o => o.SuspicionMultiplier = 20).Start(A, B);
        h.Receive(B, MessageKind.Gossip, updates: MemberUpdate.Left(new NodeIdentity(A.Id, 9), 1));
        h.Run(TimeSpan.FromSeconds(7));
        Assert.Equal((9ul, MemberState.Left), (h.Entry("a").Generation, h.Entry("a").State));

        h.Receive(A, MessageKind.SyncRows, updates: MemberUpdate.Alive(A));

        Assert.Equal((A.Generation, MemberState.Alive), (h.Entry("a").Generation, h.Entry("a").State));
    }

    [Fact]
    public void DeadMembers_BeyondTheLimit_OldestAreForgotten()
    {
        var h = new MachineHarness(o => o.MaxDeadMembers = 16).Start(B);
        for (var i = 0; i < 40; i++)
        {
            var member = Peer($"x{i}", 10 + i);
            h.Receive(member, MessageKind.Gossip, target: h.Machine.Local.Identity, updates: MemberUpdate.Alive(member));
            h.Receive(member, MessageKind.Gossip, updates: MemberUpdate.Left(member.Identity, 1));
            h.Run(TimeSpan.FromMilliseconds(10));
        }

        h.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(16, h.Machine.Table.Dead.Count(e => e.Id.Value[0] == 'x'));
        Assert.True(h.Machine.Table.TryGet(new NodeId("x39"), out _));
        Assert.False(h.Machine.Table.TryGet(new NodeId("x0"), out _));
    }

    [Fact]
    public void DeadMembers_BeyondTheRetention_AreForgotten()
    {
        var h = new MachineHarness(o => o.DeadMemberRetention = TimeSpan.FromMinutes(1)).Start(A, B);
        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Left(A.Identity, 1));

        h.Run(TimeSpan.FromSeconds(58));
        Assert.True(h.Machine.Table.TryGet(A.Id, out _));
        h.Run(TimeSpan.FromSeconds(5));

        Assert.False(h.Machine.Table.TryGet(A.Id, out _));
    }

    [Fact]
    public void Members_BeyondTheLimit_AreIgnoredAndCounted()
    {
        var h = new MachineHarness(o => o.MaxMembers = 3).Start(A, B);

        var newcomer = Peer("c", 4);
        h.Receive(newcomer, MessageKind.Gossip, target: h.Machine.Local.Identity, updates: MemberUpdate.Alive(newcomer));

        Assert.Equal(3, h.Machine.LiveCount);
        Assert.Equal(1, h.Machine.Statistics.MembersIgnored);
    }

    [Fact]
    public void Tags_ArePublishedUnderANewIncarnation()
    {
        var h = new MachineHarness().Start(A, B);
        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(Peer("a", 2, 1, 2, ("role", "worker"))));

        Assert.Equal(1, h.CountOf(SwimEventKind.TagsChanged));
        Assert.Equal("worker", h.Entry("a").Record!.Tags["role"]);
    }

    [Fact]
    public void Tags_OfAnIncarnationKnownFromAnAccusation_FollowWithTheRecord()
    {
        var h = new MachineHarness().Start(A, B);
        h.Receive(B, MessageKind.Gossip, updates: MemberUpdate.Accuse(MemberState.Suspect, A.Identity, 2, B.Id));

        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(Peer("a", 2, 1, 2, ("role", "worker"))));

        Assert.Equal(MemberState.Suspect, h.Entry("a").State);
        Assert.Equal("worker", h.Entry("a").Record!.Tags["role"]);
    }

    [Fact]
    public void Seeds_WithoutAnAnswer_AreResolvedAgain()
    {
        var h = new MachineHarness().Start();

        h.Run(TimeSpan.FromHours(1));

        var pauses = h.SeedRequests.Zip(h.SeedRequests.Skip(1), static (a, b) => b - a).ToArray();
        Assert.InRange(pauses[0], TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(300));
        Assert.InRange(h.SeedRequests.Count, 3600 / 6, 3600 / 4);
        Assert.All(pauses, static p => Assert.InRange(p, TimeSpan.Zero, TimeSpan.FromSeconds(5.5)));
    }

    [Fact]
    public void Join_OfAnotherCluster_IsRejectedWithBothNames()
    {
        var h = new MachineHarness().Start();

        h.Receive(A, MessageKind.Join, text: "other", cluster: "other", updates: MemberUpdate.Alive(A));

        Assert.Contains("'rpcnet', not 'other'", h.LastSent(MessageKind.Reject).Text, StringComparison.Ordinal);
        Assert.Equal(1, h.Machine.LiveCount);
    }

    [Fact]
    public void Join_OfAnotherProtocolVersion_IsRejected()
    {
        var h = new MachineHarness().Start();
        var stranger = new MemberRecord(A.Id, 1, 1, A.Address, A.Tags, minVersion: 7, maxVersion: 9);

        h.Receive(stranger, MessageKind.Join, text: "rpcnet", updates: MemberUpdate.Alive(stranger));

        Assert.Contains("7 to 9", h.LastSent(MessageKind.Reject).Text, StringComparison.Ordinal);
        Assert.Equal(1, h.Machine.LiveCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Join_OfAnOldNode_IsRejectedWithAdvice(byte maxVersion)
    {
        var h = new MachineHarness().Start();
        var old = new MemberRecord(A.Id, 1, 1, A.Address, A.Tags, RecordFlags.None, minVersion: 1, maxVersion);

        h.Receive(old, MessageKind.Join, text: "rpcnet", updates: MemberUpdate.Alive(old));

        var refusal = Assert.Single(h.Refusals);
        Assert.Contains($"the node '{A.Id}' runs a version of RpcNet before 0.6. Upgrade", refusal, StringComparison.Ordinal);
        Assert.Equal(refusal, h.LastSent(MessageKind.Reject).Text);
        Assert.Empty(h.SentOf(MessageKind.JoinReply));
        Assert.Equal(1, h.Machine.LiveCount);
    }

    [Fact]
    public void JoinReply_OfAnOldSeed_IsNoAnswer()
    {
        var h = new MachineHarness().Start();
        var old = new MemberRecord(A.Id, 1, 1, A.Address, A.Tags, RecordFlags.None, minVersion: 1);

        h.Receive(old, MessageKind.JoinReply, updates: MemberUpdate.Alive(old));

        Assert.Contains("before 0.6", Assert.Single(h.Refusals), StringComparison.Ordinal);
        Assert.DoesNotContain(h.Events, static e => e.Kind == SwimEventKind.SeedAnswered);
    }

    [Fact]
    public void OldNode_ThatAnotherMemberHasLetIn_IsRefused()
    {
        var h = new MachineHarness().Start(A);
        var old = new MemberRecord(new NodeId("old"), 1, 1, Address(9), A.Tags, RecordFlags.None, minVersion: 1);

        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(old));

        Assert.Contains("the node 'old' runs", Assert.Single(h.Refusals), StringComparison.Ordinal);
        Assert.Equal(2, h.Machine.LiveCount);
    }

    /// <summary>The record of a node of 0.6 without a host, which has the fewest flags.</summary>
    [Fact]
    public void Join_OfANodeThatAlsoSpeaksVersion1_IsAccepted()
    {
        var h = new MachineHarness().Start();
        var joiner = new MemberRecord(A.Id, 1, 1, A.Address, A.Tags, RecordFlags.Votes, minVersion: 1, maxVersion: 2);

        h.Receive(joiner, MessageKind.Join, text: "rpcnet", updates: MemberUpdate.Alive(joiner));

        Assert.Empty(h.Refusals);
        Assert.Equal(2, h.Machine.LiveCount);
    }

    [Fact]
    public void Join_IsAnsweredWithTheTable()
    {
        var h = new MachineHarness().Start(A);

        h.Receive(B, MessageKind.Join, text: "rpcnet", updates: MemberUpdate.Alive(B));

        Assert.Equal(["a", "b", "local"], h.LastSent(MessageKind.JoinReply).Updates.Select(u => u.Subject.Id.Value).Order());
        Assert.Equal(1, h.CountOf(SwimEventKind.Joined));
    }

    /// <summary>When many nodes start at once, some are found by others before a seed answers them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void JoinReply_First_IsFollowedByEarlyComparisons(bool found)
    {
        var h = new MachineHarness(o => o.PushPullInterval = TimeSpan.FromHours(1));
        h = found ? h.Start(A) : h.Start();

        h.Receive(B, MessageKind.JoinReply, updates: [MemberUpdate.Alive(A), MemberUpdate.Alive(B)]);
        h.Run(TimeSpan.FromSeconds(3));

        // After 1 and 2 s.
        Assert.Equal(2, h.SentOf(MessageKind.SyncDigest).Count());
    }

    [Fact]
    public void Rows_WithAFailedMemberThatIsLiveHere_ProbeItInsteadOfFailingIt()
    {
        var h = new MachineHarness().Start(A, B);
        h.Sent.Clear();

        h.Receive(B, MessageKind.SyncRows, updates: MemberUpdate.Row(MemberState.Failed, A.Identity, 1, B.Id, record: null));

        Assert.Equal(MemberState.Alive, h.Entry("a").State);
        Assert.Contains(h.Sent, s => s.To.Equals(A.Address) && s.Message.Updates.Any(u => u.State == MemberState.Failed));
        Assert.Equal(A.Identity, h.LastSent(MessageKind.Ping).Target);
    }

    [Fact]
    public void Digest_OfAnEqualTable_IsNotAnswered()
    {
        var h = new MachineHarness(o => o.PushPullInterval = TimeSpan.FromSeconds(1)).Start(A);
        Assert.True(h.RunUntil(() => h.SentOf(MessageKind.SyncDigest).Any()));
        var own = h.LastSent(MessageKind.SyncDigest);
        h.Sent.Clear();

        h.Machine.Receive(h.Now, new SwimMessage { Kind = MessageKind.SyncDigest, Cluster = own.Cluster, From = A.Identity, ReplyTo = A.Address, Hashes = own.Hashes });
        Assert.Empty(h.Sent);
        h.Machine.Receive(h.Now, new SwimMessage { Kind = MessageKind.SyncDigest, Cluster = own.Cluster, From = A.Identity, ReplyTo = A.Address, Hashes = [own.Hashes[0] ^ 1] });

        Assert.Equal(MessageKind.SyncBuckets, Assert.Single(h.Sent).Message.Kind);
    }

    [Fact]
    public void HigherGeneration_AtTheOwnAddress_IsSurpassed()
    {
        var h = new MachineHarness(generation: 100).Start(A);

        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(Peer("local", 1, generation: 500)));

        Assert.Equal(501ul, h.Machine.Local.Generation);
    }

    [Fact]
    public void HigherGeneration_OfAFailedProcess_IsSurpassed()
    {
        var h = new MachineHarness(generation: 100).Start(A);

        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Accuse(MemberState.Failed, new NodeIdentity(new NodeId("local"), 500), 1, A.Id));

        Assert.Equal(501ul, h.Machine.Local.Generation);
    }

    [Fact]
    public void HigherGeneration_ElsewhereWithoutAnAnswer_IsSurpassedAfterThreePings()
    {
        var h = new MachineHarness(generation: 100).Start(A);
        var rival = Peer("local", 7, generation: 500);

        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(rival));
        Assert.True(h.RunUntil(() => h.Machine.Local.Generation == 501));

        Assert.Equal(3, h.SentOf(MessageKind.Ping).Count(s => s.Message.Target == rival.Identity));
        Assert.Equal(0, h.CountOf(SwimEventKind.Conflict));
    }

    [Fact]
    public void HigherGeneration_ElsewhereWithAnAnswer_IsAConflictThatSilencesThisNode()
    {
        var h = new MachineHarness(generation: 100).Start(A);
        var rival = Peer("local", 7, generation: 500);
        h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(rival));
        h.Run(TimeSpan.Zero);
        var question = h.SentOf(MessageKind.Ping).Last(s => s.Message.Target == rival.Identity).Message;

        h.Receive(rival, MessageKind.Ack, question.Sequence, rival.Identity);
        h.Sent.Clear();
        h.Run(TimeSpan.FromSeconds(1.5));

        Assert.True(h.Machine.IsConflicted);
        Assert.Equal(1, h.CountOf(SwimEventKind.Conflict));
        Assert.DoesNotContain(h.SentOf(MessageKind.Ping), s => s.Message.Target == A.Identity);
    }

    [Fact]
    public void Gossip_OnceSettled_IsFollowedByOneComparison()
    {
        var h = new MachineHarness(o => (o.PushPullInterval, o.ProbeInterval) = (TimeSpan.FromHours(1), TimeSpan.FromSeconds(60))).Start(A, B);
        h.Run(TimeSpan.FromSeconds(10));
        h.Sent.Clear();
        for (var change = 2ul; change < 6; change++)
        {
            h.Receive(A, MessageKind.Gossip, updates: MemberUpdate.Alive(Peer("a", 2, incarnation: change)));
            h.Run(TimeSpan.FromSeconds(1));
        }

        Assert.Empty(h.SentOf(MessageKind.SyncDigest));
        h.Run(TimeSpan.FromSeconds(10));

        Assert.Single(h.SentOf(MessageKind.SyncDigest));
    }

    [Fact]
    public void Leave_ConfirmedByAll_Completes()
    {
        var h = new MachineHarness().Start(A, B);
        h.Sent.Clear();

        h.Machine.Leave(h.Now);
        var farewells = Farewells(h).ToArray();
        Assert.Equal([A.Address, B.Address], farewells.Select(f => f.To).OrderBy(a => a.ToString(), StringComparer.Ordinal));
        Confirm(h, A, farewells.First(f => f.To.Equals(A.Address)).Message);
        Assert.False(h.Machine.HasLeft);
        Confirm(h, B, farewells.First(f => f.To.Equals(B.Address)).Message);

        Assert.True(h.Machine.HasLeft);
        Assert.Equal(TimeSpan.MaxValue, h.Machine.NextWakeup);
        Assert.True(h.Events.Single(e => e.Kind == SwimEventKind.LeaveCompleted).Favourable);
    }

    [Fact]
    public void Leave_NotConfirmedByOne_IsRepeatedUntilTheTimeout()
    {
        var h = new MachineHarness().Start(A, B);
        h.Machine.Leave(h.Now);
        Confirm(h, A, Farewells(h).First(f => f.To.Equals(A.Address)).Message);
        h.Sent.Clear();

        h.Run(TimeSpan.FromSeconds(2.9));
        Assert.False(h.Machine.HasLeft);
        Assert.InRange(Farewells(h).Count(f => f.To.Equals(B.Address)), 10, 20);
        Assert.DoesNotContain(Farewells(h), f => f.To.Equals(A.Address));
        h.Run(TimeSpan.FromSeconds(0.3));

        Assert.True(h.Machine.HasLeft);
        Assert.False(h.Events.Single(e => e.Kind == SwimEventKind.LeaveCompleted).Favourable);
    }

    [Fact]
    public void Leave_OfAllNodes_WaitsForNoneOfThem()
    {
        var h = new MachineHarness().Start(A);
        h.Machine.Leave(h.Now);

        h.Receive(A, MessageKind.Ping, 7, h.Machine.Local.Identity, updates: MemberUpdate.Left(A.Identity, 1));
        h.Run(TimeSpan.FromSeconds(0.3));

        Assert.Equal(A.Address, h.SentOf(MessageKind.Ack).Last().To);
        Assert.True(h.Machine.HasLeft);
    }

    private static IEnumerable<(System.Net.IPEndPoint To, SwimMessage Message, TimeSpan At)> Farewells(MachineHarness h) =>
        h.SentOf(MessageKind.Ping).Where(s => s.Message.Updates.Any(u => u.State == MemberState.Left));

    private static void Confirm(MachineHarness h, MemberRecord member, SwimMessage farewell) =>
        h.Receive(member, MessageKind.Ack, farewell.Sequence, member.Identity);

    [Fact]
    public void Leave_WithoutOtherMembers_CompletesAtOnce()
    {
        var h = new MachineHarness().Start();

        h.Machine.Leave(h.Now);

        Assert.True(h.Machine.HasLeft);
        Assert.Equal(1, h.CountOf(SwimEventKind.LeaveCompleted));
    }
}
