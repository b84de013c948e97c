using System.Collections.Frozen;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;
using RpcNet.Simulator.Simulation;

namespace RpcNet.Simulator.Scenarios;

/// <summary>
/// A member that takes part in the protocol and also lies about the others: it tries to evict, impersonate and mute them, tells
/// different members different things, and floods them.
/// </summary>
/// <remarks>
/// All that it sends has its own node id as the sender, because members check whom a message is from. Everything else in its
/// messages is invented.
/// </remarks>
internal sealed class HostileMember(ClusterSimulation simulation, SimulatedNode node, IReadOnlyList<SimulatedNode> victims, Random random)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly FrozenDictionary<string, string> ForgedTags =
        new Dictionary<string, string> { ["role"] = "forged" }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>How long all of them concentrate on one victim, besides what they do to the others.</summary>
    private static readonly TimeSpan FocusTime = TimeSpan.FromSeconds(15);

    private int _invented;

    /// <summary>What it does. Each returns what it says about a victim.</summary>
    public static IReadOnlyList<string> Attacks { get; } =
    [
        "suspect", "failed", "verdict", "left", "later life failed", "later life left", "later life here", "later life there", "other address",
        "other tags", "huge incarnation", "huge generation", "invented members", "complaint", "mismatch", "old table", "votes",
    ];

    /// <summary>The attacks that it chooses from.</summary>
    public IReadOnlyList<string> Repertoire { get; init; } = Attacks;

    public void Begin()
    {
        node.IsMute = true;
        Act();
    }

    private void Act()
    {
        var focus = (int)(simulation.Now / FocusTime) % victims.Count;
        var victim = victims[random.Next(2) == 0 ? focus : random.Next(victims.Count)];
        var attack = Repertoire[random.Next(Repertoire.Count)];
        var claims = Claim(attack, victim.Machine.Local);
        var kind = attack switch
        {
            "complaint" => MessageKind.Complaint,
            "mismatch" => MessageKind.Mismatch,
            "old table" or "votes" => MessageKind.SyncRows,
            _ => random.Next(4) == 0 ? MessageKind.SyncRows : MessageKind.Gossip,
        };

        // Sometimes everybody is told, sometimes one side, and sometimes only the victim.
        var share = random.Next(3) switch { 0 => 1, 1 => 0.5, _ => 0 };
        foreach (var receiver in victims)
        {
            if (receiver == victim || random.NextDouble() < share)
            {
                Send(receiver, kind, victim.Machine.Local.Identity, claims);
            }
        }

        simulation.At(simulation.Now + (Interval * (0.5 + random.NextDouble())), Act);
    }

    private MemberUpdate[] Claim(string attack, MemberRecord victim)
    {
        var later = new NodeIdentity(victim.Id, victim.Generation + (ulong)random.Next(1, 100_000));
        return attack switch
        {
            "suspect" => [MemberUpdate.Accuse(MemberState.Suspect, victim.Identity, victim.Incarnation, victims[random.Next(victims.Count)].Id)],
            "failed" => [MemberUpdate.Accuse(MemberState.Failed, victim.Identity, victim.Incarnation + (ulong)random.Next(3), node.Id)],
            "verdict" => [MemberUpdate.Accuse(MemberState.Failed, victim.Identity, victim.Incarnation, victims[random.Next(victims.Count)].Id, isVerdict: true)],
            "left" => [MemberUpdate.Left(victim.Identity, victim.Incarnation)],
            "later life failed" => [MemberUpdate.Accuse(MemberState.Failed, later, 1, node.Id)],
            "later life left" => [MemberUpdate.Left(later, 1)],
            "later life here" => [Alive(later, 1, node.Address)],
            "later life there" => [Alive(later, 1, victim.Address)],
            "other address" => [Alive(victim.Identity, victim.Incarnation + 1, node.Address)],
            "other tags" => [Alive(victim.Identity, victim.Incarnation + 1, victim.Address)],
            "huge incarnation" => [MemberUpdate.Accuse(MemberState.Suspect, victim.Identity, Huge(), node.Id)],
            "huge generation" => [Alive(new NodeIdentity(victim.Id, Huge()), 1, victim.Address)],
            "invented members" => [.. Enumerable.Range(0, 20).Select(_ => Alive(new NodeIdentity(new NodeId($"invented-{node.Index}-{_invented++ % 500}"), 1), 1, new IPEndPoint(random.Next(), 7000)))],
            "old table" => [.. victims.Select(v => MemberUpdate.Row(
                random.Next(2) == 0 ? MemberState.Failed : MemberState.Left, v.Machine.Local.Identity, v.Machine.Local.Incarnation, node.Id, record: null))],
            "votes" => [.. victims.Select(v => MemberUpdate.Alive(v.Machine.Local).With(new Vote(random.Next(8) == 0 ? Huge() : v.Machine.VoteOf(v.Id).Number + 2)))],
            _ => [],
        };

        static MemberUpdate Alive(NodeIdentity identity, ulong incarnation, IPEndPoint address) =>
            MemberUpdate.Alive(new MemberRecord(identity.Id, identity.Generation, incarnation, address, ForgedTags, RecordFlags.Accepted | RecordFlags.Votes));
    }

    /// <summary>The highest number there is, or the highest that members read.</summary>
    private ulong Huge() => random.Next(2) == 0 ? ulong.MaxValue : (1UL << 62) - 1;

    private void Send(SimulatedNode receiver, MessageKind kind, NodeIdentity target, MemberUpdate[] updates)
    {
        var message = SwimCodec.Encode(new SwimMessage
        {
            Kind = kind,
            Cluster = SwimMachine.ClusterHash(simulation.Settings.ClusterName),
            From = node.Machine.Local.Identity,
            ReplyTo = node.Address,
            Sequence = (uint)random.Next(1, 2000),
            Target = target,
            Updates = updates,
        });

        // What no member could read doesn't arrive.
        if (SwimCodec.TryDecode(message, SwimCodec.MaxTagBytes, out var readable, out _))
        {
            simulation.Send(node, receiver.Address, readable);
        }
    }
}
