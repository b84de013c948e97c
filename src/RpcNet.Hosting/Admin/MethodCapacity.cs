namespace RpcNet.Hosting.Admin;

/// <summary>How full a method is in the whole cluster. Methods that share a limit count as one, which has the name of the limit.</summary>
internal sealed class MethodCapacity(string method, IEnumerable<(MemberInfo Member, LoadInfo Load)> loads, CallTotals served)
{
    public string Method => method;

    public int InFlight => loads.Sum(static l => l.Load.InFlight);

    public long? Slots => loads.DistinctBy(static l => l.Member.Id).Sum(static l => (long?)l.Load.Slots) is > 0 and var slots ? slots : null;

    /// <summary>A call that waits in the queues of several members counts at only one of them.</summary>
    public int Waiting => loads.Sum(static l => l.Load.Waiting);

    public double RefusedPerSecond => served.Refused;

    /// <summary>The names of the members at which the method is overloaded.</summary>
    public List<string> OverloadedAt =>
        [.. loads.Where(static l => l.Load.IsOverloaded).Select(static l => l.Member.Name).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>The methods that are overloaded, refuse calls, or have slots or a queue, in that order.</summary>
    public static List<MethodCapacity> FindAll(ClusterView view)
    {
        var all = view.Members.Values.SelectMany(static m => m.Loads ?? [], static (m, load) => (Member: m, Load: load)).ToList();
        var shared = all.Where(static l => l.Load.Limit is not null).GroupBy(static l => (l.Member.Id, l.Load.Limit))
            .Where(static limit => limit.Skip(1).Any()).SelectMany(static limit => limit)
            .ToDictionary(static l => (l.Member.Id, l.Load.Method), static l => l.Load.Limit!);
        var loads = all.ToLookup(l => shared.GetValueOrDefault((l.Member.Id, l.Load.Method), l.Load.Method));
        var served = (view.Traffic?.Methods ?? []).ToLookup(m => shared.GetValueOrDefault((m.Member, m.Method), m.Method));
        return [.. loads.Select(static g => g.Key).Union(served.Select(static g => g.Key))
            .Select(name => new MethodCapacity(name, loads[name], new CallTotals(served[name])))
            .Where(static c => c is not { OverloadedAt: [], RefusedPerSecond: 0, Slots: null, Waiting: 0 })
            .OrderBy(static c => (c.OverloadedAt is [], c.RefusedPerSecond == 0))
            .ThenBy(static c => c.Method, StringComparer.Ordinal)];
    }

    public string DescribeOverload() => $"{Method} is overloaded at {Wording.List(OverloadedAt)}"
        + (RefusedPerSecond > 0 ? $": {CallTotals.FormatRate(RefusedPerSecond)} calls/s are refused" : "");
}
