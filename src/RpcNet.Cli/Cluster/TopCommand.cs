using System.CommandLine;
using System.Globalization;
using RpcNet.Cli.Commands;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

internal static class TopCommand
{
    public static Command Create()
    {
        var options = new ClusterOptions();
        var once = new Option<bool>("--once") { Description = "Measures for a second, prints the result and ends." };
        var command = new Command("top", "Shows where the calls of a cluster go: rates, errors and latencies by member and by method, and who is down.") { once };
        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var screen = new Screen(console);
            await foreach (var view in client.FollowAsync(new WatchRequest { Traffic = true }, token).ConfigureAwait(false))
            {
                if (view.Last.Traffic is not { } traffic)
                {
                    continue;
                }

                if (options.IsJson(result))
                {
                    Json.Write(console.Output, Json.Of(view, traffic));
                }
                else
                {
                    screen.Show(Describe(view, traffic));
                }

                if (result.GetValue(once))
                {
                    break;
                }
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>A summary, who is down, and a table by member and one by method.</summary>
    public static IEnumerable<string> Describe(ClusterView view, Traffic traffic)
    {
        var (total, now) = (new Row(traffic.Methods), view.Last.Time);
        yield return $"{Time(now)}  {Words.Rate(total.Calls)} calls/s, {Words.Rate(total.Errors)} errors/s, {Words.Members(view)}{(view.Last.HasQuorum ? "" : ", no quorum on this side")}";
        foreach (var down in view.Members.Values.Where(static m => m.State == MemberState.Failed).OrderByDescending(static m => m.Since))
        {
            yield return $"FAILED  {down.Name}{(down.Address is null ? "" : $" at {down.Address}")}, since {Time(down.Since)} ({Words.For(now - down.Since)})";
        }

        var byMember = traffic.Methods.ToLookup(static m => m.Member, StringComparer.Ordinal);
        var table = new Table("MEMBER", "STATE", "CALLS/S", "SHARE", "ERRORS/S", "P50", "P99", "IN FLIGHT");
        foreach (var (member, row) in view.Members.Values.Where(static m => m.State != MemberState.Failed).Select(m => (Member: m, Row: new Row(byMember[m.Id])))
            .OrderByDescending(static m => m.Row.Calls).ThenBy(static m => m.Member.Name, StringComparer.Ordinal))
        {
            var share = total.Calls == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"{100 * row.Calls / total.Calls:0} %");
            table.Add(
                member.Name, Words.StateOf(member), Words.Rate(row.Calls), share, Words.Rate(row.Errors), row.Median, row.Slow,
                member.InFlight?.ToString(CultureInfo.InvariantCulture) ?? "?");
        }

        var methods = new Table("METHOD", "CALLS/S", "ERRORS/S", "P50", "P99", "ERRORS");
        foreach (var (method, row) in traffic.Methods.GroupBy(static m => m.Method, StringComparer.Ordinal).Select(static g => (g.Key, Row: new Row(g))).OrderByDescending(static m => m.Row.Calls))
        {
            methods.Add(method, Words.Rate(row.Calls), Words.Rate(row.Errors), row.Median, row.Slow, row.Statuses);
        }

        foreach (var line in table.ToLines().Prepend("").Concat(traffic.Methods.Count == 0 ? [] : methods.ToLines().Prepend("")))
        {
            yield return line;
        }
    }

    private static string Time(DateTimeOffset time) => time.ToLocalTime().ToString("HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>The sum of several rows.</summary>
    private sealed class Row(IEnumerable<MethodTraffic> methods)
    {
        private readonly List<MethodTraffic> _methods = [.. methods];

        public double Calls => _methods.Sum(static m => m.Calls.Values.Sum() / m.Interval.TotalSeconds);

        public double Errors => _methods.Sum(static m => m.Calls.Where(static c => c.Key != RpcStatusCode.Ok).Sum(static c => c.Value) / m.Interval.TotalSeconds);

        public string? Median => Words.Milliseconds(DurationBuckets.Percentile(_methods.SelectMany(static m => m.Durations), 0.5));

        public string? Slow => Words.Milliseconds(DurationBuckets.Percentile(_methods.SelectMany(static m => m.Durations), 0.99));

        public string Statuses => string.Join(", ", _methods.SelectMany(static m => m.Calls).Where(static c => c.Key != RpcStatusCode.Ok)
            .GroupBy(static c => c.Key, static c => c.Value).OrderByDescending(static g => g.Sum()).Select(static g => $"{g.Sum()} {g.Key}"));
    }
}
