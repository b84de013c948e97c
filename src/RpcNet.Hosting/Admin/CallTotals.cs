using System.Globalization;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>The sum of several rows of calls. Rates are per second.</summary>
internal sealed class CallTotals(IEnumerable<MethodTraffic> rows)
{
    private readonly List<MethodTraffic> _rows = [.. rows];

    public double Calls => SumRates(static _ => true);

    /// <summary>How many calls the rates and the latencies are based on.</summary>
    public long Count => _rows.Sum(static m => m.Calls.Values.Sum());

    /// <summary>The longest time that a row covers; null if no call has ended.</summary>
    public TimeSpan? Window => _rows.Where(static m => m.Calls.Count > 0).Max(static m => (TimeSpan?)m.Interval);

    public double Errors => SumRates(CallStatuses.IsError) + CancelledByServers;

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
    public double Alarms => SumRates(CallStatuses.NeedsAction);

    /// <summary>The number of failed calls by status, the most frequent first.</summary>
    public IEnumerable<(RpcStatusCode Status, long Calls)> Failures => _rows.SelectMany(static m => m.Calls)
        .Where(static c => c.Key.IsError())
        .Concat(_rows.Where(static m => m.CancelledByServer > 0)
            .Select(static m => KeyValuePair.Create(RpcStatusCode.Cancelled, m.CancelledByServer)))
        .GroupBy(static c => c.Key, static c => c.Value).Select(static g => (Status: g.Key, Calls: g.Sum())).OrderByDescending(static f => f.Calls);

    /// <summary>Such as "3 NotFound, 1 Unavailable"; null if no call has failed.</summary>
    public string? Statuses => string.Join(", ", Failures.Select(static f => $"{f.Calls} {f.Status}")) is { Length: > 0 } text ? text : null;

    private double CancelledByServers => _rows.Sum(static m => m.CancelledByServer / m.Interval.TotalSeconds);

    /// <summary>Formats a rate. One that isn't zero never looks like zero.</summary>
    public static string FormatRate(double perSecond) => perSecond switch
    {
        0 or >= 10 => perSecond.ToString("0", CultureInfo.InvariantCulture),
        >= 0.1 => perSecond.ToString("0.0", CultureInfo.InvariantCulture),
        >= 0.01 => perSecond.ToString("0.00", CultureInfo.InvariantCulture),
        _ => Math.Max(perSecond, 0.001).ToString("0.000", CultureInfo.InvariantCulture),
    };

    /// <summary>Formats a rate as a share of all calls. Rounding never makes it none or all.</summary>
    public string FormatShare(double rate) => (100 * rate / Calls) switch
    {
        < 1 => "under 1 %",
        var percent => string.Create(CultureInfo.InvariantCulture, $"{(rate < Calls ? Math.Min(percent, 99) : 100):0} %"),
    };

    /// <remarks>A row weighs by its rate. Otherwise the rare calls of a long window would count as much as the many of a short one.</remarks>
    public TimeSpan? Percentile(double share)
    {
        var longest = Window ?? TimeSpan.Zero;
        var buckets = _rows.SelectMany(
            static m => m.Durations, (m, b) => KeyValuePair.Create(b.Key, (long)Math.Round(b.Value * (longest / m.Interval))));
        return DurationHistogram.From(buckets).Percentile(share);
    }

    public double SumRates(Func<RpcStatusCode, bool> counts) =>
        _rows.Sum(m => m.Calls.Where(c => counts(c.Key)).Sum(static c => c.Value) / m.Interval.TotalSeconds);
}
