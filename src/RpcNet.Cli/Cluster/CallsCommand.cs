using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary><c>rpcnet calls</c>.</summary>
internal static class CallsCommand
{
    private const int DefaultLimit = 20;

    public static Command Create()
    {
        var options = new ClusterOptions();
        var limit = new Option<int>("--limit")
        {
            Description = $"The most calls in each list. Default: {DefaultLimit}.",
            HelpName = "COUNT",
        };
        limit.AcceptRange(1, CallLists.MaxCalls);
        var command = new Command("calls", "Shows the calls that members are handling, oldest first, and the last hour's failures.");
        command.Options.Add(limit);
        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var most = result.GetResult(limit) is null ? DefaultLimit : result.GetValue(limit);
            var request = new WatchRequest { Traffic = true, Calls = most };
            var view = await client.FollowAsync(request, token).FirstAsync(static v => v.Traffic is not null, token).ConfigureAwait(false);
            var calls = view.Traffic!.Calls ?? throw new RpcFaultException(
                RpcStatusCode.Unimplemented,
                $"{client.Address} has an older version of RpcNet that can't list calls. Ask another member with --cluster.");
            if (options.IsJson(result))
            {
                Json.Write(console.Output, Json.Of(view, calls));
                return ExitCodes.Ok;
            }

            foreach (var line in Describe(view, calls))
            {
                console.Output.WriteLine(line);
            }

            return ExitCodes.Ok;
        });
    }

    /// <remarks>A narrow terminal wraps the lines, because an operator needs every column to follow up on a call.</remarks>
    private static IEnumerable<string> Describe(ClusterView view, CallLists calls)
    {
        var running = new Table("AGE", "MEMBER", "CALL", "METHOD", "STATE", "USER", "FROM", "TRACE");
        foreach (var c in calls.Running)
        {
            running.Add(Words.For(c.Age), view.GetName(c.Member), c.Id, c.Method, c.State, c.User, NameCaller(view, c), c.TraceId);
        }

        var failed = new Table("AGO", "MEMBER", "METHOD", "STATUS", "AFTER", "USER", "FROM", "TRACE");
        foreach (var c in calls.Failed)
        {
            var after = Words.Latency(c.Duration) ?? "refused";
            failed.Add(Words.For(c.Age), view.GetName(c.Member), c.Method, $"{c.Status}", after, c.User, NameCaller(view, c), c.TraceId);
        }

        string?[] lines =
        [
            $"{Words.Clock(view.Last.Time)}  {Words.Title(view)}",
            new ClusterSummary(view).Unlisted,
            "",
            calls.DescribeRunning(),
            .. calls.Running is [] ? [] : running.ToLines(int.MaxValue),
            calls.Running is [] ? null : "To cancel a call: rpcnet cancel MEMBER CALL",
            "",
            calls.DescribeFailed(),
            .. calls.Failed is [] ? [] : failed.ToLines(int.MaxValue),
        ];
        return lines.OfType<string>();
    }

    private static string? NameCaller(ClusterView view, CallInfo call) => call.Caller is { } caller ? view.GetName(caller) : null;
}
