using System.Collections.Immutable;
using System.Globalization;

namespace RpcNet.Hosting.Admin;

/// <summary>
/// The calls of members that have failed in a way that needs action. A rare call stays here between its failures, until it succeeds or a
/// minute has passed.
/// </summary>
internal sealed class FailingCalls
{
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    private readonly ImmutableList<(DateTimeOffset Time, MethodTraffic Row)> _rows;

    private FailingCalls(ImmutableList<(DateTimeOffset Time, MethodTraffic Row)> rows) => _rows = rows;

    public static FailingCalls None { get; } = new([]);

    /// <summary>Adds the calls of an interval.</summary>
    public FailingCalls Add(DateTimeOffset now, IReadOnlyList<MethodTraffic> calls)
    {
        var called = calls.Where(HasOutcome).Select(static r => (r.Target, r.Method)).ToHashSet();
        var failing = calls.Where(HasAlarms).Select(static r => (r.Target, r.Method)).ToHashSet();
        return new(_rows.RemoveAll(r => now - r.Time > Retention || called.Contains((r.Row.Target, r.Row.Method)))
            .AddRange(calls.Where(r => failing.Contains((r.Target, r.Method))).Select(r => (now, r))));
    }

    /// <summary>Returns a sentence for each target.</summary>
    public IEnumerable<string> Describe(DateTimeOffset now, Func<string, string> getName) =>
        _rows.GroupBy(static r => r.Row.Target).OrderBy(static g => g.Key, StringComparer.Ordinal).Select(target =>
        {
            var totals = new CallTotals(target.Select(static r => r.Row));
            var failed = target.OrderByDescending(static r => r.Time).Select(static r => r.Row).Where(HasAlarms).ToList();
            var age = (now - target.Max(static r => r.Time)).TotalSeconds;
            var text = $"Calls of {List(failed.Select(static r => r.Method))} from {List(failed.Select(r => getName(r.Member)))} to {target.Key} "
                + $"failed with {totals.Failures.First(static f => CallTotals.NeedsAction(f.Status)).Status} ({totals.FormatShare(totals.Alarms)} of them"
                + (age < 5 ? ")" : string.Create(CultureInfo.InvariantCulture, $", {age:0} s ago)"));
            return failed.Select(static r => r.Reason).FirstOrDefault(static r => r is not null) is { } reason ? $"{text}. {reason.TrimEnd('.')}" : text;
        });

    /// <summary>Calls that go on, or that their callers have cancelled, don't show that a failure is over.</summary>
    private static bool HasOutcome(MethodTraffic row) => row.Calls.Keys.Any(static status => status != RpcStatusCode.Cancelled);

    private static bool HasAlarms(MethodTraffic row) => row.Calls.Keys.Any(CallTotals.NeedsAction);

    private static string List(IEnumerable<string> names) => Wording.List(names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
}
