using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>The calls of an interval, added up in several ways.</summary>
internal sealed record PageTraffic
{
    public required PageCalls Total { get; init; }

    /// <summary>By the id of the member that served them.</summary>
    public required Dictionary<string, PageCalls> Members { get; init; }

    public required Dictionary<string, PageCalls> Methods { get; init; }

    /// <summary>The calls that members made; null if nobody measures them.</summary>
    public PageCalls? Callers { get; init; }

    /// <summary>The calls that members made, by target.</summary>
    public required Dictionary<string, PageCalls> Targets { get; init; }

    public static PageTraffic From(Traffic traffic) => new()
    {
        Total = PageCalls.Sum(traffic.Methods),
        Members = Group(traffic.Methods, static m => m.Member),
        Methods = Group(traffic.Methods, static m => m.Method),
        Callers = traffic.Callers is null ? null : PageCalls.Sum(traffic.Callers),
        Targets = Group(traffic.Callers ?? [], static m => m.Target ?? ""),
    };

    private static Dictionary<string, PageCalls> Group(List<MethodTraffic> rows, Func<MethodTraffic, string> key) =>
        rows.GroupBy(key, StringComparer.Ordinal).ToDictionary(static g => g.Key, static g => PageCalls.Sum([.. g]), StringComparer.Ordinal);
}

/// <summary>Calls per second, and how long they took in milliseconds.</summary>
internal sealed record PageCalls
{
    public double Rate { get; init; }

    public double Errors { get; init; }

    /// <summary>The errors that need action.</summary>
    public double Alarms { get; init; }

    public double? P50 { get; init; }

    public double? P99 { get; init; }

    /// <summary>The failed calls by status, such as "3 NotFound, 1 Unavailable"; null if none has failed.</summary>
    public string? Failures { get; init; }

    public static PageCalls Sum(IReadOnlyCollection<MethodTraffic> methods)
    {
        var totals = new CallTotals(methods);
        return new PageCalls
        {
            Rate = Math.Round(totals.Calls, 2),
            Errors = Math.Round(totals.Errors, 2),
            Alarms = Math.Round(totals.Alarms, 2),
            P50 = ToMilliseconds(totals.Percentile(0.5)),
            P99 = ToMilliseconds(totals.Percentile(0.99)),
            Failures = totals.Statuses,
        };
    }

    private static double? ToMilliseconds(TimeSpan? time) => time is { } value ? Math.Round(value.TotalMilliseconds, 3) : null;
}
