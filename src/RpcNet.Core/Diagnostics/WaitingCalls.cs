using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace RpcNet.Diagnostics;

/// <summary>Counts the calls that wait at the clients of this process.</summary>
internal static class WaitingCalls
{
    // A method stays when its count is 0, so that an autoscaler sees the end of a backlog.
    private static readonly ConcurrentDictionary<string, int> s_counts = new();

    public static void Add(RpcMethod method, int calls) =>
        s_counts.AddOrUpdate(ClientLabels.GetMethod(method), static (_, added) => added, static (_, count, added) => count + added, calls);

    public static IEnumerable<Measurement<int>> Measure() =>
        s_counts.Select(static c => new Measurement<int>(c.Value, new KeyValuePair<string, object?>("rpc.method", c.Key)));
}
