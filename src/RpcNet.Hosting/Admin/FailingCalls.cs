using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>Describes the recent calls that have failed in a way that needs action.</summary>
internal static class FailingCalls
{
    /// <summary>A failure is still news for this long, so its age isn't worth a word.</summary>
    private static readonly TimeSpan JustNow = TimeSpan.FromSeconds(5);

    /// <summary>Returns a sentence for each target that members call.</summary>
    public static IEnumerable<string> DescribeMade(ClusterView view)
    {
        var methods = (view.Traffic?.Callers ?? []).GroupBy(static r => (r.Target, r.Method)).Where(static m => m.Any(HasAlarms));
        foreach (var target in methods.SelectMany(static m => m).GroupBy(static r => r.Target).OrderBy(static t => t.Key, StringComparer.Ordinal))
        {
            var failed = target.Where(HasAlarms).OrderBy(static r => r.SinceAlarm).ToList();
            var callers = List(failed.Select(r => view.GetName(r.Member)));
            var text = $"Calls of {List(failed.Select(static r => r.Method))} from {callers} to {target.Key} {DescribeOutcome(target)}";
            var reason = failed.Select(static r => r.Reason).FirstOrDefault(static r => r is not null);
            yield return reason is null ? text : $"{text}. {reason.TrimEnd('.')}";
        }
    }

    /// <summary>Returns a sentence for each method whose handlers fail, whoever calls it.</summary>
    /// <remarks>A refused call usually succeeds at another member, and overload has its own sentence.</remarks>
    public static IEnumerable<string> DescribeServed(ClusterView view)
    {
        var seenByCallers = (view.Traffic?.Callers ?? []).Where(HasAlarms).Select(static r => r.Method).ToHashSet(StringComparer.Ordinal);
        var served = (view.Traffic?.Methods ?? []).Select(static r => r.WithoutRefusals()).OfType<MethodTraffic>();
        foreach (var method in served.GroupBy(static r => r.Method).OrderBy(static m => m.Key, StringComparer.Ordinal))
        {
            var failed = method.Where(HasAlarms).ToList();
            var repeatsCallers = seenByCallers.Contains(method.Key) && failed.Count == method.Count();
            if (failed.Count > 0 && !repeatsCallers)
            {
                yield return $"{method.Key} at {List(failed.Select(r => view.GetName(r.Member)))} {DescribeOutcome(failed)}";
            }
        }
    }

    /// <summary>Such as "failed with Internal (30 % of the calls, 20 s ago)".</summary>
    private static string DescribeOutcome(IEnumerable<MethodTraffic> rows)
    {
        var totals = new CallTotals(rows);
        var status = totals.Failures.First(static f => f.Status.NeedsAction()).Status;
        var age = rows.Min(static r => r.SinceAlarm);
        var when = age >= JustNow ? $", {Wording.For(age.Value)} ago" : "";
        return $"failed with {status} ({totals.FormatShare(totals.Alarms)} of the calls{when})";
    }

    private static bool HasAlarms(MethodTraffic row) => row.Calls.Keys.Any(static status => status.NeedsAction());

    private static string List(IEnumerable<string> names) => Wording.List(names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
}
