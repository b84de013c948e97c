using System.Globalization;
using System.Text;
using RpcNet.Diagnostics;

namespace RpcNet.Cli.Commands;

/// <summary>The two ways past <see cref="PrintableWriter"/>.</summary>
internal static class ExactOutput
{
    /// <summary>Writes JSON and ends the line. Characters that aren't printable are escaped, so a parser reads the exact values.</summary>
    public static void WriteJson(this TextWriter output, string json)
    {
        var lines = json.Split(["\r\n", "\n"], StringSplitOptions.None);
        var text = string.Join(Environment.NewLine, lines.Select(static line => OutputText.Escape(line, int.MaxValue)));
        output.Verbatim().WriteLine(ConsoleEncoding.NeedsAsciiJson ? ToAscii(text) : text);
    }

    /// <summary>JSON has other characters only in its strings, where an escape can stand for each.</summary>
    public static string ToAscii(string json)
    {
        var ascii = new StringBuilder(json.Length);
        foreach (var c in json)
        {
            if (char.IsAscii(c))
            {
                ascii.Append(c);
            }
            else
            {
                ascii.Append(CultureInfo.InvariantCulture, $@"\u{(int)c:X4}");
            }
        }

        return ascii.ToString();
    }

    /// <summary>Returns the real output, for text that the tool alone has made.</summary>
    public static TextWriter Verbatim(this TextWriter output) => output is PrintableWriter printable ? printable.Raw : output;
}
