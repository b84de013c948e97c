using System.Globalization;
using RpcNet.Diagnostics;
using Wcwidth;

namespace RpcNet.Cli.Commands;

/// <summary>Lays out text by a terminal's cells. A wide letter or an emoji takes two cells, and a combining mark takes none.</summary>
internal static class Cells
{
    private const string Ellipsis = "…";

    /// <summary>Counts the cells of a text as the tool prints it, with escapes for control characters.</summary>
    public static int Count(string text) => UnicodeCalculator.GetWidth(Escape(text));

    /// <summary>Adds spaces until the text has the width.</summary>
    public static string Pad(string text, int width) => text + new string(' ', Math.Max(0, width - Count(text)));

    /// <summary>Escapes a text. If it's too wide, it ends with an ellipsis after the last whole letter that fits.</summary>
    public static string Cut(string text, int width)
    {
        var printed = Escape(text);
        if (Count(printed) <= width)
        {
            return printed;
        }

        var length = 0;
        while (length < printed.Length)
        {
            var next = length + StringInfo.GetNextTextElementLength(printed, length);
            if (Count(printed[..next] + Ellipsis) > width)
            {
                break;
            }

            length = next;
        }

        return printed[..length] + Ellipsis;
    }

    private static string Escape(string text) => OutputText.Escape(text, int.MaxValue);
}
