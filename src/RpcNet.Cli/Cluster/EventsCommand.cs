using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

internal static class EventsCommand
{
    public static Command Create()
    {
        var options = new ClusterOptions();
        var follow = new Option<bool>("--follow", "-f") { Description = "Continues with new events until Ctrl+C." };
        var command = new Command("events", "Shows what happened in a cluster in the last hour: who joined, failed, was ejected or drained, and why.") { follow };
        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var request = new WatchRequest { Events = true };
            if (!result.GetValue(follow))
            {
                Print((await client.ReadAsync(request, token).ConfigureAwait(false)).Last.Events, options.IsJson(result), console);
                return ExitCodes.Ok;
            }

            var (observer, printed) = ("", DateTimeOffset.MinValue);
            await foreach (var view in client.FollowAsync(request, token).ConfigureAwait(false))
            {
                var events = view.Last.Events;
                if (observer != view.Last.Observer)
                {
                    // Another member answers since the first one stopped, and begins with the last hour again.
                    observer = view.Last.Observer;
                    events.RemoveAll(e => e.Time <= printed);
                }

                Print(events, options.IsJson(result), console);
                printed = events.Select(static e => e.Time).Append(printed).Max();
            }

            return ExitCodes.Ok;
        });
    }

    private static void Print(List<AdminEvent> events, bool isJson, ToolConsole console)
    {
        foreach (var e in events)
        {
            if (isJson)
            {
                Json.Write(console.Output, Json.Of(e));
            }
            else
            {
                console.Output.WriteLine($"{Words.Clock(e.Time)}  {e.Text}");
            }
        }
    }
}
