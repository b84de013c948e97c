using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Cluster;

/// <summary>Shows text that changes: in place on a terminal, and one after the other elsewhere.</summary>
internal sealed class Screen(ToolConsole console)
{
    private int _height;

    public int Width => console.IsTerminal ? Console.WindowWidth - 1 : int.MaxValue;

    public void Show(IEnumerable<string> lines)
    {
        if (!console.IsTerminal)
        {
            foreach (var line in lines)
            {
                console.Output.WriteLine(line);
            }

            return;
        }

        // Works without escape sequences, which older Windows consoles don't know.
        if (_height == 0)
        {
            Console.Clear();
        }

        Console.SetCursorPosition(0, 0);
        var visible = Fit(lines.Select(static l => RpcText.ToPrintable(l)), Width, Console.WindowHeight - 1, _height);
        _height = visible.Count;
        foreach (var line in visible.SkipLast(1))
        {
            console.Output.WriteLine(line);
        }

        console.Output.Write(visible.LastOrDefault());
    }

    /// <summary>Wraps and cuts the lines to the size of the terminal, and adds spaces that hide what was there before.</summary>
    public static List<string> Fit(IEnumerable<string> lines, int width, int height, int before)
    {
        var all = lines.SelectMany(line => Wrap(line, width)).ToList();
        var visible = all.Count <= height ? all : [.. all.Take(height - 1), $"… {all.Count - height + 1} more lines"];
        return [.. visible.Concat(Enumerable.Repeat("", Math.Max(0, Math.Min(before, height) - visible.Count)))
            .Select(l => Cells.Pad(Cells.Cut(l, width), width))];
    }

    /// <summary>Breaks a line between words. A word that's wider than the terminal gets a line of its own.</summary>
    private static IEnumerable<string> Wrap(string line, int width)
    {
        var current = "";
        foreach (var word in line.Split(' '))
        {
            if (word.Length > 0 && Cells.Count(current + word) > width && !string.IsNullOrWhiteSpace(current))
            {
                yield return current.TrimEnd();
                current = "  ";
            }

            current += $"{word} ";
        }

        yield return current.TrimEnd();
    }
}
