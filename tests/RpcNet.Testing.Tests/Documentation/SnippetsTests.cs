using System.Text.RegularExpressions;

namespace RpcNet.Testing.Tests.Documentation;

/// <summary>The code in docs/test is the code of tests. RPCNET_UPDATE_FILES=1 updates the pages.</summary>
public sealed partial class SnippetsTests
{
    [Fact]
    public void Pages_ShowTheTestsOwnCode()
    {
        var tests = Path.Combine(Repository.Root, "tests", "RpcNet.Testing.Tests");
        var snippets = Directory.EnumerateFiles(tests, "*.cs", SearchOption.AllDirectories)
            .Where(static f => !f.Split('/', '\\').Any(static folder => folder is "bin" or "obj"))
            .SelectMany(static f => Source().Matches(File.ReadAllText(f)))
            .ToDictionary(static m => m.Groups["name"].Value, static m => Outdent(m.Groups["code"].Value));
        var shown = new List<string>();
        foreach (var path in Directory.EnumerateFiles(Path.Combine(Repository.Root, "docs", "test"), "*.md"))
        {
            var page = File.ReadAllText(path);
            var fresh = Shown().Replace(page, m =>
            {
                shown.Add(m.Groups["name"].Value);
                return $"<!-- snippet: {m.Groups["name"].Value} -->\n```csharp\n{snippets[m.Groups["name"].Value]}```";
            });
            if (TestRun.UpdatesFiles)
            {
                File.WriteAllText(path, fresh);
            }
            else
            {
                Assert.Equal(fresh, page);
            }
        }

        Assert.Equal(snippets.Keys.Order(), shown.Order());
    }

    private static string Outdent(string code)
    {
        var lines = code.TrimEnd().Split('\n');
        var indent = lines.Where(static l => l.Trim().Length > 0).Min(static l => l.Length - l.TrimStart().Length);
        return string.Concat(lines.Select(l => (l.Length > indent ? l[indent..] : "") + "\n"));
    }

    [GeneratedRegex(@"^ *// snippet: (?<name>\w+)\n(?<code>.*?)\n *// end snippet$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Source();

    [GeneratedRegex(@"<!-- snippet: (?<name>\w+) -->\n```csharp\n.*?```", RegexOptions.Singleline)]
    private static partial Regex Shown();
}
