using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>The commands that change a member.</summary>
internal static class ActionCommands
{
    public static IEnumerable<Command> Create() => [CreateDrain(), CreateEvict(), CreateTag()];

    private static Command CreateDrain()
    {
        var undo = new Option<bool>("--undo") { Description = "Sends calls to the member again." };
        return Create(
            "drain",
            "Sends no new calls to a member. It finishes its calls and stays in the cluster, until you undo it or its process restarts.",
            [undo],
            (result, node) => result.GetValue(undo)
                ? (service, token) => service.ResumeAsync(new ActionRequest { Member = node }, token)
                : (service, token) => service.DrainAsync(new ActionRequest { Member = node }, token));
    }

    private static Command CreateEvict() => Create(
        "evict",
        """
        Removes a member. All others forget a failed one at once. The process of a live one finishes its calls, leaves the cluster and stops. It comes
        back if something starts it again, such as Kubernetes.
        """,
        [],
        static (_, node) => (service, token) => service.EvictAsync(new ActionRequest { Member = node }, token));

    private static Command CreateTag()
    {
        var tags = new Argument<string[]>("TAG") { Description = "gpu=true sets a tag, and gpu= removes it.", Arity = ArgumentArity.OneOrMore };
        return Create(
            "tag",
            "Changes tags of a member, so that other clients call it. When its process restarts, it has those of its configuration again.",
            [tags],
            (result, node) =>
            {
                var pairs = result.GetValue(tags)!.Select(Split).ToList();
                var request = new TagsRequest
                {
                    Member = node,
                    Set = pairs.Where(static t => t.Value.Length > 0).GroupBy(static t => t.Key, StringComparer.Ordinal).ToDictionary(static g => g.Key, static g => g.Last().Value),
                    Remove = [.. pairs.Where(static t => t.Value.Length == 0).Select(static t => t.Key)],
                };
                return (service, token) => service.SetTagsAsync(request, token);
            });
    }

    private static (string Key, string Value) Split(string tag) => tag.IndexOf('=', StringComparison.Ordinal) is var at and > 0
        ? (tag[..at], tag[(at + 1)..])
        : throw new UsageException($"'{tag}' isn't a tag. Write {tag.TrimStart('=')}=VALUE to set it, or {tag.TrimStart('=')}= to remove it.");

    private static Command Create(
        string name,
        string description,
        Symbol[] symbols,
        Func<ParseResult, string, Func<IAdminService, CancellationToken, ValueTask<ActionResult>>> read)
    {
        var options = new ClusterOptions();
        var node = new Argument<string>("NODE") { Description = "The member's id, name or address, as in 'rpcnet members'." };
        var command = new Command(name, description) { node };
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
            {
                command.Arguments.Add(argument);
            }
            else
            {
                command.Options.Add((Option)symbol);
            }
        }

        return options.AddTo(command).RunsAsync(async (result, console, token) =>
        {
            var act = read(result, result.GetValue(node)!);
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var done = await client.CallAsync(service => act(service, token)).ConfigureAwait(false);
            if (options.IsJson(result))
            {
                Json.Write(console.Output, new { done.Member, done.Text });
            }
            else
            {
                console.Output.WriteLine($"{done.Text}.");
            }

            return ExitCodes.Ok;
        });
    }
}
