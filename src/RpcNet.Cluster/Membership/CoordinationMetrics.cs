using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace RpcNet.Cluster;

/// <summary>The instruments of leases and topics.</summary>
internal sealed class CoordinationMetrics
{
    public CoordinationMetrics(Meter meter)
    {
        meter.CreateObservableGauge(
            "rpcnet.lease.held", () => Held.Values.Select(static read => read()), "{lease}", "1 while this member holds the lease.");
        Acquisitions = meter.CreateCounter<long>("rpcnet.lease.acquisitions", "{lease}", "Runs of a singleton that began here.");
        Losses = meter.CreateCounter<long>("rpcnet.lease.losses", "{lease}", "Runs that ended because the lease wasn't renewed.");
        Errors = meter.CreateCounter<long>("rpcnet.lease.errors", "{error}", "Failed attempts to read or write a lease.");
        Published = meter.CreateCounter<long>("rpcnet.topic.published", "{message}", "Messages published here.");
        Received = meter.CreateCounter<long>("rpcnet.topic.received", "{message}", "Messages that subscribers here have read.");
        Gaps = meter.CreateCounter<long>("rpcnet.topic.gaps", "{gap}", "Gaps that subscribers here have read.");
    }

    /// <summary>An entry for each singleton that competes.</summary>
    public ConcurrentDictionary<object, Func<Measurement<int>>> Held { get; } = new();

    public Counter<long> Acquisitions { get; }

    public Counter<long> Losses { get; }

    public Counter<long> Errors { get; }

    public Counter<long> Published { get; }

    public Counter<long> Received { get; }

    public Counter<long> Gaps { get; }
}
