using System.CommandLine;

namespace RpcNet.Cli.Commands;

/// <summary>What a command reads and writes. Results go to the output, everything else to the errors, so that results can be piped.</summary>
internal sealed class ToolConsole : InvocationConfiguration
{
    public TextReader Input { get; init; } = OpenInput();

    /// <summary>Whether somebody reads the output as it is. Otherwise it's for another program.</summary>
    public bool IsTerminal { get; init; } = !Console.IsOutputRedirected;

    /// <summary>Whether somebody reads the errors. Then they can show progress.</summary>
    public bool IsErrorTerminal { get; init; } = !Console.IsErrorRedirected;

    private static TextReader OpenInput()
    {
        if (Console.IsInputRedirected)
        {
            return TextInput.Open(Console.OpenStandardInput());
        }

        return OperatingSystem.IsWindows() ? new TypedInput(Console.In) : Console.In;
    }
}
