using System.Diagnostics.Metrics;
using RpcNet.Diagnostics;

namespace RpcNet.Balancing;

/// <summary>The meter "RpcNet.Cluster.Routing". Recording costs only a comparison when nobody listens.</summary>
internal static class RoutingMetrics
{
    private static readonly Meter Meter = new("RpcNet.Cluster.Routing");
    private static readonly LabelLimit Workers = new();

    public static Counter<long> Selections { get; } = Meter.CreateCounter<long>(
        "rpcnet.worker.selections", "{call}", "Calls for which a server was selected, by the server's name (rpcnet.worker).");

    public static Counter<long> Ejections { get; } = Meter.CreateCounter<long>(
        "rpcnet.worker.ejections", "{ejection}", "Ejections of servers whose calls failed or took too long.");

    public static Counter<long> Shed { get; } = Meter.CreateCounter<long>(
        "rpcnet.client.shed", "{call}", "Calls that failed immediately because every server had reached its limit of calls.");

    public static Counter<long> Failovers { get; } = Meter.CreateCounter<long>(
        "rpcnet.client.failovers", "{call}", "Calls sent to another server because the first one couldn't be reached.");

    public static Counter<long> Retries { get; } = Meter.CreateCounter<long>(
        "rpcnet.client.retries", "{call}", "Calls retried after a failure.");

    public static Counter<long> Hedges { get; } = Meter.CreateCounter<long>(
        "rpcnet.client.hedges", "{call}", "Calls also sent to a second server because the first one hadn't responded.");

    public static Counter<long> RetriesRefused { get; } = Meter.CreateCounter<long>(
        "rpcnet.client.retries_refused", "{call}", "Retries and hedged requests refused by the retry budget.");

    public static void CountSelection(string worker) =>
        Selections.Add(1, new KeyValuePair<string, object?>("rpcnet.worker", Workers.Apply(worker)));
}
