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
        var once = new Option<bool>("--once") { Description = "Prints the numbers once and ends." };
        var command = new Command("top", "Shows the calls of a cluster: what callers see, rates, errors and latencies by member and by method, and who is down.") { once };
        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var screen = new Screen(console);
            var request = new WatchRequest { Traffic = true, Agents = true, Calls = 1 };
            await foreach (var view in client.FollowAsync(request, token).ConfigureAwait(false))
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
                    screen.Show(Describe(view, traffic, screen.Width));
                }

                if (result.GetValue(once))
                {
                    break;
                }
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>What needs action, a summary, and tables of the calls that members make and serve.</summary>
    public static IEnumerable<string> Describe(ClusterView view, Traffic traffic, int width)
    {
        var (summary, now) = (new ClusterSummary(view), view.Last.Time);
        string?[] lines =
        [
            $"{Words.Clock(now)}  {Words.Title(view)}",
            .. Words.Problems(summary),
            .. view.Members.Values.Where(static m => m.State == MemberState.Failed).OrderByDescending(static m => m.Since)
                .Select(down => $"FAILED  {down.Name}{(down.Address is null ? "" : $" at {down.Address}")}, "
                    + $"since {Words.Clock(down.Since)} ({Words.For(now - down.Since)})"),
            $"{summary.Calls}. {summary.Members}",
            summary.Oldest is { } oldest ? $"{oldest}. See 'rpcnet calls'" : null,
            summary.RoleCounts,
            summary.Holders,
            .. summary.Unmeasured?.Split(". ") ?? [],
            .. summary.Canary.Count == 0 ? [] : BySide(summary).ToLines(width).Prepend(""),
            .. summary.Capacity.Count == 0 ? [] : ByCapacity(summary).ToLines(width).Prepend(""),
            .. traffic.Callers is [_, ..] callers ? ByMethod(callers).ToLines(width).Prepend("") : [],
            .. ByMember(view, traffic).ToLines(width).Prepend(""),
            .. traffic.Methods.Count == 0 ? [] : ByMethod(traffic.Methods).ToLines(width).Prepend(""),
        ];
        return lines.OfType<string>();
    }

    private static Table BySide(ClusterSummary summary)
    {
        var table = new Table("CANARY", "CALLS", "FAILED", "P50", "P99", "SHARE", "WANTED", "MEMBERS", "ERRORS");
        foreach (var s in summary.Canary)
        {
            table.Add(
                s.Name, $"{s.Calls}", Percent(s.ErrorPercent), Time(s.P50Ms), Time(s.P99Ms),
                Percent(s.SharePercent), s.Wanted, $"{s.Members}", s.Failures);
        }

        return table;

        static string? Percent(double? percent) => percent is { } value ? $"{CallTotals.FormatRate(value)} %" : null;

        static string? Time(double? milliseconds) => Words.Latency(milliseconds * TimeSpan.FromMilliseconds(1));
    }

    private static Table ByCapacity(ClusterSummary summary)
    {
        var table = new Table("CAPACITY OF", "REFUSED/S", "WAITING", "IN FLIGHT", "SLOTS", "OVERLOADED AT");
        foreach (var c in summary.Capacity)
        {
            table.Add(
                c.Method, Words.Rate(c.RefusedPerSecond), $"{c.Waiting}", $"{c.InFlight}", $"{c.Slots}", Wording.List(c.OverloadedAt));
        }

        return table;
    }

    private static Table ByMember(ClusterView view, Traffic traffic)
    {
        var (total, byMember) = (new CallTotals(traffic.Methods).Calls, traffic.Methods.ToLookup(static m => m.Member, StringComparer.Ordinal));
        var table = new Table("MEMBER", "STATE", "CALLS/S", "SHARE", "ERRORS/S", "P50", "P99", "IN FLIGHT", "OVER", "ROLE", "MEMORY");
        foreach (var (member, row) in view.Members.Values.Where(static m => m.State != MemberState.Failed).Select(m => (Member: m, Row: new CallTotals(byMember[m.Id])))
            .OrderByDescending(static m => m.Row.Calls).ThenBy(static m => m.Member.Name, StringComparer.Ordinal))
        {
            var share = total == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"{100 * row.Calls / total:0} %");
            if (member.Problem is not null)
            {
                // Its last numbers are old.
                table.Add(member.Name, Words.StateOf(member), "?", null, "?", null, null, "?", null, MemberConditions.RoleOf(member.Tags), null);
                continue;
            }

            table.Add(
                member.Name, Words.StateOf(member), Words.Rate(row.Calls), share, Words.Rate(row.Errors), Latency(row, 0.5), Latency(row, 0.99),
                member.InFlight?.ToString(CultureInfo.InvariantCulture) ?? "?", Window(row), MemberConditions.RoleOf(member.Tags),
                member.Memory is { } memory ? $"{memory.UsedMiB}/{memory.BudgetMiB} MiB" : null);
        }

        return table;
    }

    /// <summary>Served calls have no target, so their table has no such column.</summary>
    private static Table ByMethod(List<MethodTraffic> rows)
    {
        var table = new Table("MEMBERS CALL", "METHOD", "CALLS/S", "ERRORS/S", "P50", "P99", "RUNNING", "WAITING", "OVER", "ERRORS");
        foreach (var (key, row) in rows.GroupBy(static m => (m.Target, m.Method)).Select(static g => (g.Key, Row: new CallTotals(g)))
            .OrderByDescending(static m => m.Row.Alarms).ThenByDescending(static m => m.Row.Calls))
        {
            table.Add(
                key.Target, key.Method, Words.Rate(row.Calls), Words.Rate(row.Errors), Latency(row, 0.5), Latency(row, 0.99),
                UnlessZero(row.Running), UnlessZero(row.Waiting), Window(row), row.Statuses);
        }

        return table;
    }

    private static string? Window(CallTotals row) => row.Window is { } time ? Words.For(time) : null;

    private static string? UnlessZero(int calls) => calls == 0 ? null : $"{calls}";

    private static string? Latency(CallTotals row, double share) => Words.Latency(row.Percentile(share));
}
