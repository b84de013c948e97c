using System.Text.RegularExpressions;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>All commands of the tool with their arguments and flags, as their help lists them.</summary>
internal static class HelpProbe
{
    public static async Task RunAsync(string command = "")
    {
        var help = (await Tool.RunAsync($"{command} --help")).ReplaceLineEndings("\n");
        var name = $"rpcnet{command}";
        var options = ReadRows(help, "Options");
        var mandatory = Regex.Count(ReadRows(help, "Usage")[0].Term.Split('[')[0], "<")
            + options.Count(static option => option.Term.Contains("(REQUIRED)", StringComparison.Ordinal));
        Facts.Add("command", $"{name} needs {mandatory} arguments");
        foreach (var (position, (term, text)) in ReadRows(help, "Arguments").Index())
        {
            foreach (var value in term.Trim('<', '>').Split('|'))
            {
                Facts.Add("command", $"{name} takes {value} at {position}{ReadDefault(text)}");
            }
        }

        foreach (var (term, text) in options)
        {
            var parts = term.Split(" <");
            foreach (var alias in parts[0].Split(", "))
            {
                Facts.Add("flag", $"{name} {alias}{(parts.Length > 1 ? " VALUE" : "")}{ReadDefault(text)}");
            }
        }

        foreach (var alias in ReadRows(help, "Commands").SelectMany(static row => row.Term.Split(" <")[0].Split(", ")))
        {
            await RunAsync($"{command} {alias}");
        }
    }

    private static string ReadDefault(string text) =>
        Regex.Match(text, @" \[default: .*\]").Value.Replace(Environment.CurrentDirectory, ".", StringComparison.Ordinal);

    /// <summary>A row starts after two spaces. Its text may continue on lines that are indented further.</summary>
    private static List<(string Term, string Text)> ReadRows(string help, string section) =>
    [
        .. Regex.Matches(Regex.Match(help, $@"\n{section}:\n( .*\n)+").Value, @"(?m)^  (\S+(?: \S+)*)(.*(?:\n   .*)*)")
            .Select(static row => (row.Groups[1].Value, row.Groups[2].Value)),
    ];
}
