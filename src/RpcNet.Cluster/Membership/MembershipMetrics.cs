using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using RpcNet.Cluster.Swim;
using RpcNet.Diagnostics;

namespace RpcNet.Cluster;

/// <summary>
/// The instruments of the meter "RpcNet.Cluster". Values are read when they're collected and cost nothing in between. The tag
/// "rpcnet.node" has the node that reports, and "rpcnet.peer" the member that it reports about.
/// </summary>
internal static class MembershipMetrics
{
    private static readonly ConcurrentDictionary<ClusterNode, byte> Nodes = new();
    private static readonly Meter Meter = new("RpcNet.Cluster");
    private static readonly LabelLimit Peers = new();

    static MembershipMetrics()
    {
        Meter.CreateObservableGauge(
            "rpcnet.cluster.phi", static () => Nodes.Keys.SelectMany(MeasurePhi), "1", "Accrued suspicion of a monitored member.");
        Meter.CreateObservableUpDownCounter(
            "rpcnet.cluster.members", static () => Nodes.Keys.SelectMany(MeasureMembers), "{member}", "Members in the view, by state.");
        Meter.CreateObservableGauge(
            "rpcnet.cluster.local_health", static () => Each(static n => n.Loop.Machine?.LocalHealth ?? 0), "1", "Lifeguard's local health multiplier minus one; 0 is healthy.");
        Meter.CreateObservableGauge(
            "rpcnet.cluster.quorum", static () => Each(static n => n.HasQuorum ? 1 : 0), "1", "1 when this node has the quorum, otherwise 0.");
        Count("probes", "{probe}", "Probes started.", static s => s.ProbesStarted);
        Count("failed_probes", "{probe}", "Probes without an answer in time.", static s => s.ProbesFailed);
        Count("suspicions", "{suspicion}", "Suspicions that this node was the first to report.", static s => s.SuspicionsOriginated);
        Count("phi_suspicions", "{suspicion}", "Suspicions that phi caused.", static s => s.PhiSuspicions);
        Count("refutations", "{refutation}", "Suspicions of itself that this node refuted.", static s => s.Refutations);
        Count("failures", "{member}", "Members that this node declared failed because they didn't refute a suspicion in time.", static s => s.FailuresDeclared);
        Count("quarantines", "{member}", "Members that were removed because most of their monitors missed their heartbeats.", static s => s.Quarantines);
        Count("pauses", "{pause}", "Pauses of this process.", static s => s.Pauses);
        CountTraffic("messages.sent", "{message}", "Gossip messages sent.", static n => n.SentMessages);
        CountTraffic("messages.received", "{message}", "Gossip messages received and understood.", static n => n.ReceivedMessages);
        CountTraffic("messages.dropped", "{message}", "Gossip messages that couldn't be sent.", static n => n.DroppedMessages);
        CountTraffic("messages.malformed", "{message}", "Gossip messages that couldn't be read.", static n => n.MalformedMessages);
        CountTraffic("bytes.sent", "By", "Bytes of gossip messages sent, without QUIC's own.", static n => n.SentBytes);
    }

    public static CoordinationMetrics Coordination { get; } = new(Meter);

    public static void Add(ClusterNode node) => Nodes[node] = 0;

    public static void Remove(ClusterNode node) => Nodes.TryRemove(node, out _);

    private static void Count(string name, string unit, string description, Func<SwimStatistics, long> read) =>
        CountTraffic(name, unit, description, n => n.Statistics is { } statistics ? read(statistics) : 0);

    private static void CountTraffic(string name, string unit, string description, Func<ClusterNode, long> read) =>
        Meter.CreateObservableCounter($"rpcnet.cluster.{name}", () => Each(read), unit, description);

    private static IEnumerable<Measurement<T>> Each<T>(Func<ClusterNode, T> read)
        where T : struct =>
        Nodes.Keys.Select(n => new Measurement<T>(read(n), TagOf(n)));

    private static List<Measurement<double>> MeasurePhi(ClusterNode node) => node.Loop.Read((machine, now) =>
    {
        var highest = new Dictionary<string, double>();
        foreach (var member in machine.Monitored)
        {
            if (machine.Phi(now, member.Id) is { } phi)
            {
                var peer = Peers.Apply(member.Id.Value);
                highest[peer] = Math.Max(phi, highest.GetValueOrDefault(peer));
            }
        }

        return highest.Select(p => new Measurement<double>(p.Value, TagOf(node), new("rpcnet.peer", p.Key))).ToList();
    }) ?? [];

    private static IEnumerable<Measurement<int>> MeasureMembers(ClusterNode node) => node.Members
        .GroupBy(static m => m.State)
        .Select(g => new Measurement<int>(g.Count(), TagOf(node), new("rpcnet.state", g.Key.ToString())));

    public static KeyValuePair<string, object?> TagOf(ClusterNode node) => new("rpcnet.node", node.Local.Id.Value);
}
