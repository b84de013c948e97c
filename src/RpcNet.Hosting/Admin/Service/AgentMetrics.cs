using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Admin;

/// <summary>Measures the agents of the whole cluster, at each member that accepts agents.</summary>
internal static class AgentMetrics
{
    /// <summary>The most agents that a metric names at one time.</summary>
    private const int MaxNamed = 500;

    private static readonly ConcurrentDictionary<AgentRoster, Source> s_sources = new();
    private static readonly LabelLimit s_missingNames = new();
    private static readonly LabelLimit s_expiryNames = new();

    static AgentMetrics()
    {
        RpcTelemetry.Meter.CreateObservableUpDownCounter(
            "rpcnet.agent.count", static () => s_sources.Values.SelectMany(Count), "{agent}", "The cluster's agents by state.");
        RpcTelemetry.Meter.CreateObservableGauge(
            "rpcnet.agent.missing", static () => s_sources.Values.SelectMany(ListMissing), "{agent}", "1 while an agent is missing.");
        RpcTelemetry.Meter.CreateObservableGauge(
            "rpcnet.agent.certificate.time_to_expiry",
            static () => s_sources.Values.SelectMany(ListExpiries),
            "s",
            "Time until an agent's certificate expires; negative afterwards.");
    }

    public static void Add(AgentRoster roster, string node, TimeProvider time) => s_sources[roster] = new Source(roster, node, time);

    public static void Remove(AgentRoster roster) => s_sources.TryRemove(roster, out _);

    private static IEnumerable<Measurement<int>> Count(Source source)
    {
        var away = source.Roster.Away.Agents;
        yield return new(source.Roster.Present.Count, source.Node, new("rpcnet.state", "connected"));
        yield return new(away.Count(static a => a.IsMissing), source.Node, new("rpcnet.state", "missing"));
        yield return new(away.Count(static a => !a.IsMissing), source.Node, new("rpcnet.state", "stopped"));
    }

    private static IEnumerable<Measurement<int>> ListMissing(Source source) => source.Expected.Take(MaxNamed)
        .GroupBy(static a => s_missingNames.Apply(a.Name), static a => a.IsMissing ? 1 : 0)
        .Select(g => new Measurement<int>(g.Max(), source.Node, NameOf(g.Key)));

    private static IEnumerable<Measurement<double>> ListExpiries(Source source) => source.Expected
        .Where(static a => a.CertificateExpires is not null).OrderBy(static a => a.CertificateExpires).Take(MaxNamed)
        .GroupBy(static a => s_expiryNames.Apply(a.Name), static a => a.CertificateExpires!.Value)
        .Select(g => new Measurement<double>((g.Min() - source.Time.GetUtcNow()).TotalSeconds, source.Node, NameOf(g.Key)));

    private static KeyValuePair<string, object?> NameOf(string agent) => new("rpcnet.agent", agent);

    private sealed record Source(AgentRoster Roster, string NodeId, TimeProvider Time)
    {
        public KeyValuePair<string, object?> Node => new("rpcnet.node", NodeId);

        /// <summary>The missing agents, and then the connected ones.</summary>
        public IEnumerable<KnownAgent> Expected =>
            Roster.Away.Agents.Where(static a => a.IsMissing).UnionBy(Roster.Present, static a => a.Name);
    }
}
