using System.CommandLine;
using System.CommandLine.Parsing;
using RpcNet.Cli.Browsers;
using RpcNet.Cli.Certs;
using RpcNet.Cli.Cluster;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Completion;
using RpcNet.Cli.Doctor;
using RpcNet.Cli.Services;
using RpcNet.Validation;

namespace RpcNet.Cli;

internal static class Program
{
    public static async Task<int> Main(string[] args)
    {
        try
        {
            ConsoleEncoding.Choose();
            return await RunAsync(args, new ToolConsole()).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The runtime would print a stack trace, and the message as it is. That can quote a server.
            var message = InputSecrets.HideSuspected(RpcText.ToPrintable(args.Aggregate(e.Message, InputSecrets.HideValue)));
            await Console.Error.WriteLineAsync($"rpcnet: {e.GetType().Name}: {message}").ConfigureAwait(false);
            return ExitCodes.Failed;
        }
    }

    public static RootCommand CreateRoot()
    {
        var root = new RootCommand("Tools for RpcNet, the RPC framework with a cluster built in.") { CertsCommand.Create() };
        ClusterCommands.AddTo(root);
        ServiceCommands.AddTo(root);
        root.Subcommands.Add(DashboardCommand.Create());
        root.Subcommands.Add(DoctorCommand.Create());
        root.Subcommands.Add(CompletionCommand.Create());
        return root;
    }

    /// <summary>Runs the tool.</summary>
    /// <returns>One of <see cref="ExitCodes"/>. Failures are explained on the console's errors.</returns>
    public static async Task<int> RunAsync(string[] args, ToolConsole console, CancellationToken cancellationToken = default)
    {
        var parsed = CreateRoot().Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null }); // "@file" is for commands.
        foreach (var command in parsed.CommandResult.Command.Subcommands)
        {
            // The help of a command lists the others below it, each with its first sentence.
            command.Description = command.Description?.Split([". ", ".\n", ".\r"], StringSplitOptions.None)[0].TrimEnd('.') + ".";
        }

        var secrets = new CommandLineSecrets(parsed);
        if ((RunsCommand(parsed) || parsed.Errors.Count > 0) && secrets.FindMisplaced() is { } complaint)
        {
            await console.Error.WriteLineAsync($"rpcnet: {complaint}", CancellationToken.None).ConfigureAwait(false);
            return ExitCodes.Usage;
        }

        console = Protect(console, parsed, secrets);
        if (FindWrongValue(parsed, args) is { } mistake)
        {
            await console.Error.WriteLineAsync($"rpcnet: {mistake}", CancellationToken.None).ConfigureAwait(false);
            return ExitCodes.Usage;
        }

        foreach (var option in parsed.CommandResult.Command.Options.OfType<DurationOption>().Where(o => o.Warning is not null && RunsCommand(parsed)))
        {
            await console.Error.WriteLineAsync($"rpcnet: warning: {option.Warning}", CancellationToken.None).ConfigureAwait(false);
        }

        var code = await parsed.InvokeAsync(console, cancellationToken).ConfigureAwait(false);
        return parsed.Errors.Count > 0 && code == ExitCodes.Failed ? ExitCodes.Usage : code;
    }

    /// <summary>A wrong value gets one line. For a command line of the wrong form, the parser adds the help.</summary>
    private static string? FindWrongValue(ParseResult parsed, string[] args) =>
        parsed.Errors.FirstOrDefault(static e => e.SymbolResult is OptionResult { Tokens.Count: > 0 } or ArgumentResult { Tokens.Count: > 0 })?.Message
        ?? (RunsCommand(parsed) ? args.Select((text, i) => GarbledText.Explain(text, $"Argument {i + 1}")).FirstOrDefault(static c => c is not null) : null);

    /// <summary>Otherwise the parser prints help, the version or completions.</summary>
    private static bool RunsCommand(ParseResult parsed) => parsed.Action == parsed.CommandResult.Command.Action;

    private static ToolConsole Protect(ToolConsole console, ParseResult parsed, CommandLineSecrets secrets) => new()
    {
        Output = RunsCommand(parsed) ? new PrintableWriter(console.Output, secrets.Hide) : console.Output,

        // The parser puts each value that it accepts on a line of its own.
        Error = new PrintableWriter(
            console.Error, text => secrets.HideInError(RunsCommand(parsed) ? text : text.Replace(@"\n\t", " ", StringComparison.Ordinal))),
        Input = console.Input,
        IsTerminal = console.IsTerminal,
        IsErrorTerminal = console.IsErrorTerminal,
        EnableDefaultExceptionHandler = false,
    };
}
