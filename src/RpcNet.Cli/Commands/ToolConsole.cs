using System.CommandLine;

namespace RpcNet.Cli.Commands;

/// <summary>What a command reads and writes. Results go to the output, everything else to the errors, so that results can be piped.</summary>
internal sealed class ToolConsole : InvocationConfiguration
{
    public TextReader Input { get; init; } = Console.IsInputRedirected ? new PipedInput(Console.OpenStandardInput()) : Console.In;

    /// <summary>Whether somebody reads the output as it is. Otherwise it's for another program.</summary>
    public bool IsTerminal { get; init; } = !Console.IsOutputRedirected;

    /// <summary>Whether somebody reads the errors. Then they can show progress.</summary>
    public bool IsErrorTerminal { get; init; } = !Console.IsErrorRedirected;
}
