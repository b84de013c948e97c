using System.Globalization;
using RpcNet.Diagnostics;

namespace RpcNet.Hosting.Admin;

/// <summary>The sum of several rows of calls. Rates are per second.</summary>
internal sealed class CallTotals(IEnumerable<MethodTraffic> rows)
{
    private readonly List<MethodTraffic> _rows = [.. rows];

    public double Calls => SumRates(static _ => true);

    public double Errors => SumRates(IsError) + CancelledByServers;

    /// <summary>The calls that their callers have cancelled.</summary>
    public double Cancelled => SumRates(static status => status == RpcStatusCode.Cancelled) - CancelledByServers;

    public int Running => _rows.Sum(static m => m.Running);

    public int Waiting => _rows.Sum(static m => m.Waiting);

    /// <summary>Such as "2 running, 7 waiting"; null if no call goes on.</summary>
    public string? Open => (Running, Waiting) switch
    {
        (0, 0) => null,
        (_, 0) => $"{Running} running",
        _ => $"{Running} running, {Waiting} waiting",
    };

    /// <summary>The errors that are refusals.</summary>
    public double Refused => _rows.Sum(static m => m.Refused / m.Interval.TotalSeconds);

    /// <summary>The errors that need action.</summary>
    public double Alarms => SumRates(NeedsAction);

    /// <summary>The number of failed calls by status, the most frequent first.</summary>
    public IEnumerable<(RpcStatusCode Status, long Calls)> Failures => _rows.SelectMany(static m => m.Calls)
        .Where(static c => IsError(c.Key))
        .Concat(_rows.Where(static m => m.CancelledByServer > 0)
            .Select(static m => KeyValuePair.Create(RpcStatusCode.Cancelled, m.CancelledByServer)))
        .GroupBy(static c => c.Key, static c => c.Value).Select(static g => (Status: g.Key, Calls: g.Sum())).OrderByDescending(static f => f.Calls);

    /// <summary>Such as "3 NotFound, 1 Unavailable"; null if no call has failed.</summary>
    public string? Statuses => string.Join(", ", Failures.Select(static f => $"{f.Calls} {f.Status}")) is { Length: > 0 } text ? text : null;

    private double CancelledByServers => _rows.Sum(static m => m.CancelledByServer / m.Interval.TotalSeconds);

    /// <summary>Whether a status is always an error. A call that its caller has cancelled hasn't failed.</summary>
    public static bool IsError(RpcStatusCode status) => status is not (RpcStatusCode.Ok or RpcStatusCode.Cancelled);

    /// <summary>Whether a status means that the system failed. The others, such as NotFound, are an application's answers.</summary>
    public static bool NeedsAction(RpcStatusCode status) => status is RpcStatusCode.Unavailable or RpcStatusCode.DeadlineExceeded
        or RpcStatusCode.ResourceExhausted or RpcStatusCode.Unimplemented or RpcStatusCode.Internal or RpcStatusCode.Unknown or RpcStatusCode.DataLoss;

    /// <summary>Formats a rate. One that isn't zero never looks like zero.</summary>
    public static string FormatRate(double perSecond) =>
        (perSecond is > 0 and < 0.1 ? 0.1 : perSecond).ToString(perSecond is 0 or >= 10 ? "0" : "0.0", CultureInfo.InvariantCulture);

    /// <summary>Formats a rate as a share of all calls. Rounding never makes it none or all.</summary>
    public string FormatShare(double rate) => (100 * rate / Calls) switch
    {
        < 1 => "under 1 %",
        var percent => string.Create(CultureInfo.InvariantCulture, $"{(rate < Calls ? Math.Min(percent, 99) : 100):0} %"),
    };

    public TimeSpan? Percentile(double share) => DurationHistogram.From(_rows.SelectMany(static m => m.Durations)).Percentile(share);

    private double SumRates(Func<RpcStatusCode, bool> counts) =>
        _rows.Sum(m => m.Calls.Where(c => counts(c.Key)).Sum(static c => c.Value) / m.Interval.TotalSeconds);
}
