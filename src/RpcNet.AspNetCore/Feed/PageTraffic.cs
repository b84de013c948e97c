using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>The recent calls, added up in several ways.</summary>
internal sealed class PageTraffic(Traffic traffic)
{
    public PageCalls Total => new(traffic.Methods);

    /// <summary>By the id of the member that served them.</summary>
    public Dictionary<string, PageCalls> Members => Group(traffic.Methods, static m => m.Member);

    public Dictionary<string, PageCalls> Methods => Group(traffic.Methods, static m => m.Method);

    /// <summary>The calls that members made, by target.</summary>
    public Dictionary<string, PageCalls> Targets => Group(traffic.Callers, static m => m.Target ?? "");

    public PageCallLists? Calls => traffic.Calls is { } calls ? new(calls) : null;

    private static Dictionary<string, PageCalls> Group(List<MethodTraffic> rows, Func<MethodTraffic, string> key) =>
        rows.GroupBy(key, StringComparer.Ordinal).ToDictionary(static g => g.Key, static g => new PageCalls(g), StringComparer.Ordinal);
}

/// <summary>Calls per second, and how long they took in milliseconds.</summary>
internal sealed class PageCalls(IEnumerable<MethodTraffic> methods)
{
    private readonly CallTotals _totals = new(methods);

    public double Rate => Math.Round(_totals.Calls, 3);

    public double Errors => Math.Round(_totals.Errors, 3);

    /// <summary>The errors that need action.</summary>
    public double Alarms => Math.Round(_totals.Alarms, 3);

    public double? P50 => ToMilliseconds(_totals.Percentile(0.5));

    public double? P99 => ToMilliseconds(_totals.Percentile(0.99));

    /// <summary>The failed calls by status, such as "3 NotFound, 1 Unavailable"; null if none has failed.</summary>
    public string? Failures => _totals.Statuses;

    /// <inheritdoc cref="CallTotals.Open"/>
    public string? Open => _totals.Open;

    private static double? ToMilliseconds(TimeSpan? time) => time is { } value ? Math.Round(value.TotalMilliseconds, 3) : null;
}
