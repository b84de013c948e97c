using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;

namespace RpcNet.Cli.Cluster;

/// <summary>The commands that change a member.</summary>
internal static class ActionCommands
{
    public static IEnumerable<Command> Create() => [CreateDrain(), CreateEvict(), CreateTag(), CreateCancel()];

    private static Command CreateDrain()
    {
        var undo = new Option<bool>("--undo") { Description = "Sends calls to the member again." };
        var wait = new DrainWait();
        return Create(
            "drain",
            """
            Sends no new calls to a member. It finishes its calls and stays in the cluster, until you undo it or its process restarts. Warns if it's the
            last member of its role that takes calls.
            """,
            [undo, .. wait.Options],
            result => (result.GetValue(undo), wait.ReadLimit(result)) switch
            {
                (true, null) => new Change((service, node, token) => service.ResumeAsync(new ActionRequest { Member = node }, token), LeavesRole: null),
                (true, _) => throw new UsageException("--undo has nothing to wait for. Leave out --wait and --wait-timeout."),
                (false, var limit) => new Change((service, node, token) => service.DrainAsync(new ActionRequest { Member = node }, token), static _ => true, limit),
            });
    }

    private static Command CreateEvict() => Create(
        "evict",
        """
        Removes a member. All others forget a failed one at once. The process of a live one finishes its calls, leaves the cluster and stops. It comes
        back if something starts it again, such as Kubernetes. Also takes a missing or stopped agent off the list.
        """,
        [],
        static _ => new Change(static (service, node, token) => service.EvictAsync(new ActionRequest { Member = node }, token), static _ => true));

    private static Command CreateTag()
    {
        var tags = new Argument<string[]>("TAG") { Description = "gpu=true sets a tag, and gpu= removes it.", Arity = ArgumentArity.OneOrMore };
        return Create(
            "tag",
            "Changes tags of a member, so that other clients call it. When its process restarts, it has those of its configuration again.",
            [tags],
            result =>
            {
                var pairs = result.GetValue(tags)!.Select(Split).ToList();
                var request = new TagsRequest
                {
                    Member = "",
                    Set = pairs.Where(static t => t.Value.Length > 0).GroupBy(static t => t.Key, StringComparer.Ordinal).ToDictionary(static g => g.Key, static g => g.Last().Value),
                    Remove = [.. pairs.Where(static t => t.Value.Length == 0).Select(static t => t.Key)],
                };
                return new Change(
                    (service, node, token) => service.SetTagsAsync(request with { Member = node }, token), member => LastMemberWarning.LeavesRole(member, request));
            });
    }

    private static Command CreateCancel()
    {
        var call = new Argument<string>("CALL") { Description = "The call's id, as in 'rpcnet calls'." };
        return Create(
            "cancel",
            "Cancels a call that a member is handling.",
            [call],
            result => new Change(
                (service, node, token) => service.CancelAsync(new CancelRequest { Member = node, Call = result.GetValue(call)! }, token),
                LeavesRole: null));
    }

    private static (string Key, string Value) Split(string tag) => tag.IndexOf('=', StringComparison.Ordinal) is var at and > 0
        ? (tag[..at], tag[(at + 1)..])
        : throw new UsageException($"'{tag}' isn't a tag. Write {tag.TrimStart('=')}=VALUE to set it, or {tag.TrimStart('=')}= to remove it.");

    private static Command Create(
        string name,
        string description,
        Symbol[] symbols,
        Func<ParseResult, Change> read)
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
            var change = read(result);
            var client = await ClusterClient.ConnectAsync(options, result, console, token).ConfigureAwait(false);
            await using var closing = client.ConfigureAwait(false);
            var done = await ApplyAsync(change, result.GetValue(node)!, client, console, token).ConfigureAwait(false);
            if (!options.IsJson(result))
            {
                console.Output.WriteLine($"{done.Text}.");
            }

            var (code, outcome) = change.Wait is { } limit ? await DrainWait.WaitAsync(client, done.Member, limit, token).ConfigureAwait(false) : (ExitCodes.Ok, null);
            if (options.IsJson(result))
            {
                Json.Write(console.Output, new { done.Member, done.Text, CallsEnded = outcome is null ? (bool?)null : code == ExitCodes.Ok });
            }
            else if (code == ExitCodes.Ok && outcome is not null)
            {
                console.Output.WriteLine($"{outcome}.");
            }

            if (code != ExitCodes.Ok)
            {
                await console.Error.WriteLineAsync($"rpcnet: {outcome}.", CancellationToken.None).ConfigureAwait(false);
            }

            return code;
        });
    }

    private static async Task<ActionResult> ApplyAsync(Change change, string node, ClusterClient client, ToolConsole console, CancellationToken cancellationToken)
    {
        var view = change.LeavesRole is null ? ClusterView.Empty : await client.TryReadAsync(cancellationToken).ConfigureAwait(false);
        var member = LastMemberWarning.Find(view, node);
        if (member is not null && change.LeavesRole!(member))
        {
            await LastMemberWarning.WarnAsync(view, member, console, cancellationToken).ConfigureAwait(false);
        }

        // The member that answers knows only the id of one that failed before it joined.
        return await client.CallAsync(service => change.Apply(service, member?.Id ?? node, cancellationToken)).ConfigureAwait(false);
    }

    /// <summary>What a command does to a member.</summary>
    /// <param name="Apply">Asks the admin service.</param>
    /// <param name="LeavesRole">Whether the member stops taking the calls of its role; null if it never does.</param>
    /// <param name="Wait">How long to wait for the member's calls; null for not at all.</param>
    private sealed record Change(
        Func<IAdminService, string, CancellationToken, ValueTask<ActionResult>> Apply, Func<MemberInfo, bool>? LeavesRole, TimeSpan? Wait = null);
}
