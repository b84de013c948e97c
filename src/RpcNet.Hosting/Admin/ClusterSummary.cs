namespace RpcNet.Hosting.Admin;

/// <summary>What the dashboard and the tool say about a cluster, in the same words. Sentences have no full stop at their end.</summary>
internal sealed class ClusterSummary(ClusterView view)
{
    private const int MaxProblemsOfAKind = 5;

    /// <summary>A younger call may be gone before anybody can look at it.</summary>
    private static readonly TimeSpan LongCall = TimeSpan.FromSeconds(5);

    public IReadOnlyList<ClusterRole> Roles { get; } = ClusterRole.FindAll(view);

    public IReadOnlyList<SingletonSummary> Singletons { get; } = SingletonSummary.FindAll(view);

    public IReadOnlyList<MethodCapacity> Capacity { get; } = MethodCapacity.FindAll(view);

    public IReadOnlyList<CanarySide> Canary { get; } = Canaries.Describe(view);

    /// <summary>What needs action. What callers see comes first.</summary>
    public IEnumerable<string> Problems =>
    [
        .. FailingCalls.DescribeMade(view).Take(MaxProblemsOfAKind),
        .. FailingCalls.DescribeServed(view).Take(MaxProblemsOfAKind),
        .. SlowMembers.Describe(view).Take(MaxProblemsOfAKind),
        .. Capacity.Where(static c => c.OverloadedAt.Count > 0).Select(static c => c.DescribeOverload()).Take(MaxProblemsOfAKind),
        .. view.Members.Values.Where(static m => m.Memory?.UsedMiB >= m.Memory?.BudgetMiB)
            .Select(static m => $"{m.Name} refuses large calls, because its memory budget is full")
            .Order(StringComparer.Ordinal).Take(MaxProblemsOfAKind),
        .. view.Members.Values.Where(static m => m.GetCondition() == MemberCondition.Unhealthy)
            .Select(static m => $"{m.Name} {MemberConditions.DescribeFailing(MemberConditions.FailingChecksOf(m.Tags)!)}")
            .Order(StringComparer.Ordinal).Take(MaxProblemsOfAKind),
        .. Roles.Where(static r => r.NeedsAction).Select(static r => r.DescribeShortage()),
        .. view.Last.HasQuorum ? [] : (string[])["This side of the cluster has no quorum"],
        .. AgentProblems.Describe(view),
        .. Singletons.Select(static s => s.Problem).OfType<string>(),
        .. view.Members.Values.Select(static m => m.TopicProblem).OfType<string>().Distinct().Order(StringComparer.Ordinal),
    ];

    /// <summary>Such as "Callers: 50 calls/s, 100 % fail. Servers: 0 calls/s"; null until calls have been measured.</summary>
    public string? Calls => view.Traffic is { } traffic
        ? $"Callers: {DescribeCallers(traffic)}. Servers: {Describe(new CallTotals(traffic.Methods), showsRefused: true)}"
        : null;

    /// <summary>Such as "Oldest call: shop.Orders/Export at worker-b, for 14 min"; null without a long call.</summary>
    public string? Oldest => view.Traffic?.Calls?.Running is [var call, ..] && call.Age >= LongCall
        ? $"Oldest call: {call.Method} at {view.GetName(call.Member)}, for {Wording.For(call.Age)}"
        : null;

    /// <summary>Such as "3 members, 1 failed, 2 draining".</summary>
    public string Members => string.Join(", ", view.Members.Values.Select(static m => m.GetCondition()).Where(static c => c != MemberCondition.Alive)
        .Order().CountBy(static c => c).Select(static c => $"{c.Value} {c.Key.ToWord()}").Prepend(Wording.Count(view.Members.Count, "member")));

    /// <summary>Such as "Members that take calls, by role: director 1 of 1, worker 0 of 2"; null in a cluster without roles.</summary>
    public string? RoleCounts => Roles is [{ Name: not null }, ..]
        ? $"Members that take calls, by role: {string.Join(", ", Roles.Select(static r => $"{r.Name} {r.TakingCalls} of {r.Members.Count}"))}"
        : null;

    /// <summary>Such as "Singletons: Cleanup on worker-b, NightlyJob on no member"; null in a cluster without any.</summary>
    public string? Holders => Singletons.Count == 0 ? null : $"Singletons: {string.Join(", ", Singletons.Select(static s => s.Describe()))}";

    /// <summary>Says whose calls the numbers of callers leave out; null until calls have been measured.</summary>
    public string? Unmeasured => view.Traffic switch
    {
        null => null,
        { UnmeasuredCallers: [_, ..] ids } => $"Callers outside the cluster aren't measured. Neither are the calls made by "
            + $"{Wording.List(ids.Select(view.GetName).Order(StringComparer.Ordinal))} (no answer). Those calls show only if they reach a server",
        _ => "Callers outside the cluster aren't measured. Their calls show only if they reach a server",
    };

    /// <summary>Says whose calls the lists of running and failed calls leave out; null if they're complete or weren't asked for.</summary>
    public string? Unlisted => view.Traffic?.Calls?.Unlisted is [_, ..] ids
        ? $"The calls of {Wording.List(ids.Select(view.GetName).Order(StringComparer.Ordinal))} are missing (no answer, or RpcNet 0.6)"
        : null;

    private static string DescribeCallers(Traffic traffic) => traffic switch
    {
        { Callers: [_, ..] rows } => Describe(new CallTotals(rows), showsRefused: false),
        { UnmeasuredCallers.Count: > 0 } => "unknown",
        _ => "no calls from members",
    };

    private static string Describe(CallTotals totals, bool showsRefused)
    {
        var text = $"{CallTotals.FormatRate(totals.Calls)} calls/s";
        if (totals.Errors > 0)
        {
            text += $", {totals.FormatShare(totals.Errors)} fail";
        }

        if (showsRefused && totals.Refused > 0)
        {
            text += $" ({totals.FormatShare(totals.Refused)} refused)";
        }

        if (totals.Cancelled > 0)
        {
            text += $", {totals.FormatShare(totals.Cancelled)} cancelled";
        }

        return totals.Open is { } open ? $"{text}, {open}" : text;
    }
}
