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

    /// <summary>A duration with at most three digits, such as "0.18 ms" or "2.5 s".</summary>
    public static string? Latency(TimeSpan? time) => time?.TotalMilliseconds switch
    {
        null => null,
        < 999.5 and var ms => Number(ms, "ms", ms < 1 ? "0.00" : ms < 10 ? "0.0" : "0"),
        < 10_000 and var ms => Number(ms / 1000, "s", "0.0"),
        _ => For(time!.Value),
    };

    public static string Tags(IEnumerable<KeyValuePair<string, string>> tags) =>
        string.Join(' ', tags.OrderBy(static t => t.Key, StringComparer.Ordinal).Select(static t => $"{t.Key}={t.Value}"));

    public static string Clock(DateTimeOffset time) => time.ToLocalTime().ToString("HH:mm:ss", CultureInfo.InvariantCulture);

    public static string Rate(double perSecond) => CallTotals.FormatRate(perSecond);

    private static string Number(double value, string unit, string format = "0") =>
        $"{value.ToString(format, CultureInfo.InvariantCulture)} {unit}";
}
