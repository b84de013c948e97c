using System.CommandLine;
using System.Text.RegularExpressions;
using RpcNet.Cli.Certs;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests;

/// <summary>docs/reference/tool.md is generated from the tool's commands.</summary>
public sealed class ToolPageTests
{
    private const string Head = """
        # Tool reference

        This page is generated from the commands of [`rpcnet`](../operate/rpcnet-tool.md). Shared arguments and options
        come [after the commands](#shared-arguments-and-options).
        """;

    private const string Formats = """
        ## JSON arguments

        Names are case-insensitive, and omitted optional values get their defaults. Files and piped input must be UTF-8, or have a
        byte order mark.

        | Type | Examples |
        |---|---|
        | Date, time | `"2026-01-31"`, `"12:30:00"`, `"2026-01-31T12:00:00Z"`. Without an offset, a `DateTime` is `Unspecified`. |
        | Duration | `"30s"`, `"1h 30min"`, `"00:00:30"` |
        | Enum | `"Green"`, or `"Read, Write"` for flags |
        | Bytes | Base64, also for metadata whose name ends in `-bin` |

        ## JSON output

        `--json` prints each value on one line, except for `describe` in a terminal.

        | Command | Output |
        |---|---|
        | `call` | Each result. A `Stream` prints as base64 chunks, and null prints nothing. |
        | `members` | An object with `members`, `roles`, `problems`, `singletons` and any `agents`. Missing and stopped agents are in `awayAgents`. `agentProblem` means that the list may be incomplete. A busy member has `loads`. |
        | `members --watch` | An object per change. A removed member has the `state` `gone`. An agent's line is `{"agent":{…}}` or `{"awayAgent":{…}}`. An empty `agentProblem` means that the list is complete again. |
        | `top` | An object per interval, including `methods`, `roles`, `problems`, `callers`, `canary`, `capacity` and `memory`. A method's `calls` cover its last `seconds`. |
        | `calls` | An object with `running` and `failed` |
        | `events` | An object per event, with `time`, `kind`, `member`, `observer` and `text` |
        | `drain --wait` | An object that includes `callsEnded` |
        """;

    private static readonly RpcStatusCode[] CommonStatuses =
    [
        RpcStatusCode.DeadlineExceeded, RpcStatusCode.NotFound, RpcStatusCode.PermissionDenied,
        RpcStatusCode.Unimplemented, RpcStatusCode.Unavailable, RpcStatusCode.Unauthenticated,
    ];

    private static readonly string ExitCodeTable = $"""
        ## Exit codes

        | Code | Meaning |
        |---|---|
        | {ExitCodes.Ok} | The command succeeded. |
        | {ExitCodes.Failed} | The command found a problem or couldn't do its work. For `drain --wait`, the member failed or was resumed. |
        | {ExitCodes.Usage} | The command line or JSON is invalid. Nothing was sent, except for earlier messages of a stream. |
        | {ExitCodes.Of(0)} + status | The call failed: {string.Join(", ", CommonStatuses.Select(DescribeExitCode))}. |
        | {ExitCodes.Interrupted} | You pressed Ctrl+C. |
        """;

    [Fact]
    public void Page_EqualsTheCommands()
    {
        var commands = CommandsBelow(Program.CreateRoot(), "rpcnet").ToList();

        // What several commands have in common is described once.
        var connection = new Command("connection");
        new ConnectionOptions().AddTo(connection);
        var connectionItems = ItemsOf(connection);
        var sharedItems = commands.SelectMany(static c => ItemsOf(c.Command)).Except(connectionItems)
            .Where(item => commands.Count(c => ItemsOf(c.Command).Contains(item)) > 1)
            .ToList();

        List<string> paragraphs = [Head];
        foreach (var (name, command) in commands)
        {
            var items = ItemsOf(command);
            var usage = command.Arguments.Select(UsageOf).Prepend(name)
                .Concat(command.Options.Where(o => sharedItems.Contains(ItemOf(o))).Select(static o => $"[{NameOf(o)}]"));
            var connects = connectionItems.All(items.Contains);
            paragraphs.Add($"## {name["rpcnet ".Length..]}");
            if (command.Subcommands.Count == 0)
            {
                paragraphs.Add($"`{string.Join(' ', usage)}{(connects ? " [CONNECTION]" : "")}`");
            }

            paragraphs.Add(FormatDescription(command.Description!));
            paragraphs.Add(string.Join('\n', items.Except(sharedItems).Except(connects ? connectionItems : [])));
        }

        paragraphs.AddRange("## Shared arguments and options", string.Join('\n', sharedItems));
        paragraphs.AddRange("`CONNECTION` stands for these options:", string.Join('\n', connectionItems));
        paragraphs.AddRange(ExitCodeTable, Formats);
        var page = string.Join("\n\n", paragraphs.Where(static p => p.Length > 0)) + "\n";
        GeneratedFiles.Check("docs/reference/tool.md", page.ReplaceLineEndings("\n"));
    }

    private static IEnumerable<(string Name, Command Command)> CommandsBelow(Command parent, string path) =>
        parent.Subcommands.SelectMany(c => CommandsBelow(c, $"{path} {c.Name}").Prepend(($"{path} {c.Name}", c)));

    private static string DescribeExitCode(RpcStatusCode status) => $"{ExitCodes.Of(status)} is `{status}`";

    private static List<string> ItemsOf(Command command) =>
        [.. command.Arguments.Select(ItemOf), .. command.Options.Select(ItemOf)];

    private static string ItemOf(Argument argument) =>
        FormatItem(argument.Name, argument.Description, argument.HasDefaultValue ? argument.GetDefaultValue() : null);

    private static string ItemOf(Option option) => FormatItem(NameOf(option), option.Description, option switch
    {
        AuthoritiesOption => "rpcnet/authorities in the user's local application data", // The path differs by machine.
        { HasDefaultValue: true } => option.GetDefaultValue(),
        _ => null,
    });

    private static string NameOf(Option option) =>
        $"{string.Join(", ", option.Aliases.Append(option.Name))} {option.HelpName}".TrimEnd();

    private static string UsageOf(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"{argument.Name}..." : argument.Name;
        return argument.HasDefaultValue ? $"[{name}]" : name;
    }

    private static string FormatItem(string name, string? description, object? byDefault)
    {
        var item = $"- `{name}`: {FormatText(description!)}";
        return byDefault is null or false ? item : FormattableString.Invariant($"{item} Default: {byDefault}.");
    }

    /// <summary>The help's indented lines are examples, and become code blocks.</summary>
    private static string FormatDescription(string description)
    {
        var text = Regex.Replace(description.ReplaceLineEndings("\n"), @"(?m)^\S.*", static m => FormatText(m.Value));
        return Regex.Replace(text, @"(?m)\n+((?:^ +.*\n?)+)\n*", static m =>
            $"\n\n```text\n{Regex.Replace(m.Groups[1].Value, "(?m)^ +", "").TrimEnd()}\n```\n\n").TrimEnd();
    }

    /// <summary>Formats quoted text, options and variables as code.</summary>
    private static string FormatText(string text) =>
        Regex.Replace(text, @"(?<!\w)'(?<code>[^']+)'(?!\w)|(?<code>--[a-z-]+|\$[A-Z_]+)", "`${code}`");
}
