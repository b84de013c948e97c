namespace RpcNet.Hosting.Admin;

/// <summary>Describes the recent calls that have failed in a way that needs action.</summary>
internal static class FailingCalls
{
    /// <summary>A failure is still news for this long, so its age isn't worth a word.</summary>
    private static readonly TimeSpan JustNow = TimeSpan.FromSeconds(5);

    /// <summary>A method that fails now and then stays a problem between its failures, unless they're further apart than this.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    /// <summary>Returns a sentence for each target that members call, and each status.</summary>
    public static IEnumerable<string> DescribeMade(ClusterView view)
    {
        var calls = (view.Traffic?.Callers ?? []).ToLookup(static r => (r.Target, r.Method));
        var failures = calls.SelectMany(static rows => rows).Where(IsFailing).GroupBy(static r => (r.Target, r.Alarm!.Status));
        foreach (var failed in failures.OrderBy(static f => f.Key.Target, StringComparer.Ordinal).ThenBy(static f => f.Key.Status))
        {
            var methods = failed.Select(static r => r.Method).Distinct(StringComparer.Ordinal).ToList();
            var callers = List(failed.Select(r => view.GetName(r.Member)));
            var outcome = DescribeOutcome(failed, methods.SelectMany(method => calls[(failed.Key.Target, method)]));
            var text = $"Calls of {List(methods)} from {callers} to {failed.Key.Target} {outcome}";

            // A reason is in the present tense, so it's false after a success.
            var reason = failed.Where(static r => !r.Alarm!.HasRecovered && r.Reason is not null).MinBy(static r => r.Alarm!.Age)?.Reason;
            yield return reason is null ? text : $"{text}. {reason.TrimEnd('.')}";
        }
    }

    /// <summary>Returns a sentence for each method whose handlers fail. This includes calls from outside the cluster.</summary>
    /// <remarks>A refused call usually succeeds at another member, and overload has its own sentence.</remarks>
    public static IEnumerable<string> DescribeServed(ClusterView view)
    {
        var seenByCallers = (view.Traffic?.Callers ?? []).Where(IsFailing).Select(static r => r.Method).ToHashSet(StringComparer.Ordinal);
        var served = (view.Traffic?.Methods ?? []).Select(static r => r.WithoutRefusals()).OfType<MethodTraffic>();
        foreach (var method in served.GroupBy(static r => r.Method).OrderBy(static m => m.Key, StringComparer.Ordinal))
        {
            var failed = method.Where(IsFailing).ToList();
            var repeatsCallers = seenByCallers.Contains(method.Key) && failed.Count == method.Count();
            if (failed.Count > 0 && !repeatsCallers)
            {
                yield return $"{method.Key} at {List(failed.Select(r => view.GetName(r.Member)))} {DescribeOutcome(failed, failed)}";
            }
        }
    }

    /// <summary>Describes the last failure, such as "failed with Internal (30 % of the calls, 20 s ago)".</summary>
    private static string DescribeOutcome(IEnumerable<MethodTraffic> failed, IEnumerable<MethodTraffic> all)
    {
        var last = failed.Select(static r => r.Alarm!).MinBy(static alarm => alarm.Age)!;
        var totals = new CallTotals(all);
        var when = last.Age >= JustNow ? $", {Wording.For(last.Age)} ago" : "";
        return $"failed with {last.Status} ({totals.FormatShare(totals.SumRates(status => status == last.Status))} of the calls{when})";
    }

    private static bool IsFailing(MethodTraffic row)
    {
        if (row.Alarm is not { } alarm)
        {
            return false;
        }

        var isOver = alarm.HasRecovered && alarm.Age >= RecoveryTime;
        return !isOver && row.Calls.ContainsKey(alarm.Status);
    }

    private static string List(IEnumerable<string> names) => Wording.List(names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
}
