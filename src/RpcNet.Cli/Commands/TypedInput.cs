using System.Text;

namespace RpcNet.Cli.Commands;

/// <summary>The input when it's a terminal. Only whole lines can be read.</summary>
/// <remarks>
/// A line that starts with Ctrl+Z ends it. Windows leaves that to programs that read the console as UTF-16.
/// </remarks>
internal sealed class TypedInput(TextReader console) : TextReader
{
    private const char ControlZ = '\u001A';

    public override string? ReadLine()
    {
        var line = console.ReadLine();
        return line is [ControlZ, ..] ? null : line;
    }

    public override string ReadToEnd()
    {
        var all = new StringBuilder();
        while (ReadLine() is { } line)
        {
            all.Append(line).Append('\n');
        }

        return all.ToString();
    }
}
