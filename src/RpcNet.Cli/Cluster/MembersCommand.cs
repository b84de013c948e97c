using System.CommandLine;
using System.Globalization;
using RpcNet.Cli.Commands;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

internal static class MembersCommand
{
    public static Command Create()
    {
        var options = new ClusterOptions();
        var watch = new Option<bool>("--watch", "-w") { Description = "Follows the changes until Ctrl+C." };
        var command = new Command("members", "Shows members and agents: who is up or down, and since when. The exit code is 1 if a member has failed.") { watch };
        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            if (result.GetValue(watch))
            {
                await WatchAsync(client, options.IsJson(result), console, token).ConfigureAwait(false);
                return ExitCodes.Ok;
            }

            var view = await client.ReadAsync(new WatchRequest { Agents = true }, token).ConfigureAwait(false);
            if (options.IsJson(result))
            {
                Json.Write(console.Output, Json.Of(view, Sort(view)));
            }
            else
            {
                foreach (var line in Describe(view))
                {
                    console.Output.WriteLine(line);
                }
            }

            return view.Members.Values.Any(static m => m.State == MemberState.Failed) ? ExitCodes.Failed : ExitCodes.Ok;
        });
    }

    /// <summary>The members as a table, then what needs an explanation.</summary>
    public static IEnumerable<string> Describe(ClusterView view, int width = int.MaxValue)
    {
        var (members, now) = (Sort(view).ToList(), view.Last.Time);
        var table = new Table("MEMBER", "STATE", "SINCE", "CALLS", "RTT", "φ", "VERSION", "RPCNET", "ZONE", "ADDRESS", "TAGS");
        foreach (var m in members)
        {
            table.Add(
                m.Name,
                Words.StateOf(m),
                m.GetConditionSince() is { } since ? Words.For(now - since) : null,
                m.InFlight?.ToString(CultureInfo.InvariantCulture),
                Words.Latency(m.RoundTrip),
                m.Phi?.ToString("0.0", CultureInfo.InvariantCulture),
                m.Version,
                m.RpcNetVersion,
                m.Zone,
                m.Address,
                Words.Tags(m.Tags.Where(static t => t.Key is not (ClusterMember.LabelTag or "zone"))));
        }

        var notes = members.Where(static m => m.Ejected is not null)
            .Select(m => $"{m.Name} gets fewer or no calls: ejected {m.Ejected}{(m.EjectedUntil > now ? $"; back in {Words.For(m.EjectedUntil.Value - now)}" : "")}")
            .Concat(members.Where(static m => m.Problem is not null).Select(static m => $"{m.Name} tells only a part: {m.Problem}"));
        var summary = new ClusterSummary(view);
        string?[] lines = [$"{Words.Title(view)}: {summary.Members}", summary.RoleCounts, summary.Holders, .. Words.Problems(summary), .. notes];
        return [.. table.ToLines(width), "", .. lines.OfType<string>(), .. AgentLines.Describe(view, width)];
    }

    /// <summary>What needs attention comes first.</summary>
    private static IEnumerable<MemberInfo> Sort(ClusterView view) =>
        view.Members.Values.OrderBy(Words.RankOf).ThenBy(static m => m.Name, StringComparer.Ordinal).ThenBy(static m => m.Id, StringComparer.Ordinal);

    private static async Task WatchAsync(ClusterClient client, bool isJson, ToolConsole console, CancellationToken cancellationToken)
    {
        var before = ClusterView.Empty;
        var screen = new Screen(console);
        await foreach (var view in client.FollowAsync(new WatchRequest { Agents = true }, cancellationToken).ConfigureAwait(false))
        {
            var changed = Sort(view).Where(m => before.Members.GetValueOrDefault(m.Id) != m);
            var gone = before.Members.Values.Where(m => !view.Members.ContainsKey(m.Id));
            var agents = AgentLines.Compare(before, view);
            if (isJson)
            {
                var members = changed.Select(Json.Of).Concat(gone.Select(static m => new { m.Id, State = "gone" }));
                foreach (var line in members.Concat(agents.Select(static a => a.Json)))
                {
                    Json.Write(console.Output, line);
                }
            }
            else if (console.IsTerminal)
            {
                screen.Show(Describe(view, screen.Width));
            }
            else
            {
                var time = Words.Clock(view.Last.Time);
                screen.Show(changed.Where(m => before.Members.GetValueOrDefault(m.Id) is not { } old || Words.StateOf(old) != Words.StateOf(m) || old.Generation != m.Generation)
                    .Select(m => $"{time} {m.Name}{(m.Address is null ? "" : $" at {m.Address}")} is {Words.StateOf(m)}")
                    .Concat(gone.Select(m => $"{time} {m.Name} is gone"))
                    .Concat(agents.Select(a => $"{time} {a.Text}")));
            }

            before = view;
        }
    }
}
