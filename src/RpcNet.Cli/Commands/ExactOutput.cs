using RpcNet.Diagnostics;

namespace RpcNet.Cli.Commands;

/// <summary>The two ways past <see cref="PrintableWriter"/>.</summary>
internal static class ExactOutput
{
    /// <summary>Writes JSON and ends the line. Characters that aren't printable are escaped, so a parser reads the exact values.</summary>
    public static void WriteJson(this TextWriter output, string json) => output.Verbatim().WriteLine(
        string.Join(Environment.NewLine, json.Split(["\r\n", "\n"], StringSplitOptions.None).Select(static line => OutputText.Escape(line, int.MaxValue))));

    /// <summary>Returns the real output, for text that the tool alone has made.</summary>
    public static TextWriter Verbatim(this TextWriter output) => output is PrintableWriter printable ? printable.Raw : output;
}
