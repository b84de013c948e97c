namespace RpcNet.Hosting.Admin;

/// <summary>How full a method is in the whole cluster.</summary>
internal sealed class MethodCapacity(string method, IEnumerable<(string Member, LoadInfo Load)> loads, CallTotals served)
{
    public string Method => method;

    public int InFlight => loads.Sum(static l => l.Load.InFlight);

    public long? Slots => loads.Sum(static l => (long?)l.Load.Slots) is > 0 and var slots ? slots : null;

    /// <summary>A call that waits in the queues of several members counts at only one of them.</summary>
    public int Waiting => loads.Sum(static l => l.Load.Waiting);

    public double RefusedPerSecond => served.Refused;

    /// <summary>The names of the members at which the method is overloaded.</summary>
    public List<string> OverloadedAt =>
        [.. loads.Where(static l => l.Load.IsOverloaded).Select(static l => l.Member).Order(StringComparer.Ordinal)];

    /// <summary>The methods that are overloaded, refuse calls, or have slots or a queue, in that order.</summary>
    public static List<MethodCapacity> FindAll(ClusterView view)
    {
        var loads = view.Members.Values.SelectMany(static m => m.Loads ?? [], static (m, load) => (m.Name, Load: load))
            .ToLookup(static l => l.Load.Method);
        var served = (view.Traffic?.Methods ?? []).ToLookup(static m => m.Method);
        return [.. loads.Select(static g => g.Key).Union(served.Select(static g => g.Key))
            .Select(name => new MethodCapacity(name, loads[name], new CallTotals(served[name])))
            .Where(static c => c is not { OverloadedAt: [], RefusedPerSecond: 0, Slots: null, Waiting: 0 })
            .OrderBy(static c => (c.OverloadedAt is [], c.RefusedPerSecond == 0))
            .ThenBy(static c => c.Method, StringComparer.Ordinal)];
    }

    public string DescribeOverload() => $"{Method} is overloaded at {Wording.List(OverloadedAt)}"
        + (RefusedPerSecond > 0 ? $": {CallTotals.FormatRate(RefusedPerSecond)} calls/s are refused" : "");
}
