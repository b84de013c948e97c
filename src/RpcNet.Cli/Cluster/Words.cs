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
        MemberCondition.Unhealthy or MemberCondition.Ejected => 2,
        MemberCondition.Alive => 4,
        _ => 3,
    };

    /// <summary>Such as "Cluster shop (Production), as worker-1 sees it".</summary>
    public static string Title(ClusterView view) =>
        $"{(view.Last.Cluster is { } name ? $"Cluster {name}" : "The cluster")}{(view.Last.Environment is { } environment ? $" ({environment})" : "")}, "
        + $"as {view.GetName(view.Last.Observer)} sees it";

    /// <summary>A line for each sentence.</summary>
    public static IEnumerable<string> Problems(ClusterSummary summary) =>
        summary.Problems.SelectMany(static p => p.Split(". ", 2).Select(static (line, i) => $"{(i == 0 ? "PROBLEM" : ""),-9}{line}"));

    /// <summary>A duration in its largest unit, such as "14 min".</summary>
    public static string For(TimeSpan time) => Wording.For(time);

    public static string? Latency(TimeSpan? time) => time is { } value ? Wording.Latency(value) : null;

    public static string Tags(IEnumerable<KeyValuePair<string, string>> tags) =>
        string.Join(' ', tags.OrderBy(static t => t.Key, StringComparer.Ordinal).Select(static t => $"{t.Key}={t.Value}"));

    public static string Clock(DateTimeOffset time) => time.ToLocalTime().ToString("HH:mm:ss", CultureInfo.InvariantCulture);

    public static string Rate(double perSecond) => CallTotals.FormatRate(perSecond);
}
