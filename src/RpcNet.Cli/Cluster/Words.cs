using System.Globalization;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>How the commands write states, times and numbers.</summary>
internal static class Words
{
    public static string StateOf(MemberInfo member) => member.State == MemberState.Failed ? "FAILED" : member.GetCondition().ToWord();

    /// <summary>What needs attention comes first.</summary>
    public static int RankOf(MemberInfo member) => member.GetCondition() switch
    {
        MemberCondition.Failed => 0,
        MemberCondition.Suspect => 1,
        MemberCondition.Ejected => 2,
        MemberCondition.Alive => 4,
        _ => 3,
    };

    /// <summary>Such as "Cluster shop (Production), as worker-1 sees it".</summary>
    public static string Title(ClusterView view) =>
        $"{(view.Last.Cluster is { } name ? $"Cluster {name}" : "The cluster")}{(view.Last.Environment is { } environment ? $" ({environment})" : "")}, "
        + $"as {view.GetName(view.Last.Observer)} sees it";

    /// <summary>A line for each sentence, since a screen cuts long lines.</summary>
    public static IEnumerable<string> Problems(ClusterSummary summary) =>
        summary.Problems.SelectMany(static p => p.Split(". ", 2).Select(static (line, i) => $"{(i == 0 ? "PROBLEM" : ""),-9}{line}"));

    /// <summary>A duration in its largest unit, such as "14 min".</summary>
    public static string For(TimeSpan time) => time switch
    {
        { TotalSeconds: < 1 } => "0 s",
        { TotalMinutes: < 2 } => Number(Math.Floor(time.TotalSeconds), "s"),
        { TotalHours: < 2 } => Number(Math.Floor(time.TotalMinutes), "min"),
        { TotalDays: < 2 } => Number(Math.Floor(time.TotalHours), "h"),
        _ => Number(Math.Floor(time.TotalDays), "days"),
    };

    public static string? Milliseconds(TimeSpan? time) => time is not { } value ? null
        : $"{value.TotalMilliseconds.ToString(value.TotalMilliseconds < 1 ? "0.00" : value.TotalMilliseconds < 10 ? "0.0" : "0", CultureInfo.InvariantCulture)} ms";

    public static string Rate(double perSecond) => CallTotals.FormatRate(perSecond);

    private static string Number(double value, string unit) => string.Create(CultureInfo.InvariantCulture, $"{value:0} {unit}");
}
