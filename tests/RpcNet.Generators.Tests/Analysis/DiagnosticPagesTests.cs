using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Analysis;

namespace RpcNet.Generators.Tests.Analysis;

/// <summary>
/// The index of docs/reference/diagnostics and the head of each page are generated from the rules. People write the
/// rest of a page, from its first "##" heading on.
/// </summary>
public sealed class DiagnosticPagesTests
{
    private const string Folder = "docs/reference/diagnostics";

    private const string IndexHead = """
        # Diagnostics

        RpcNet checks your contracts and message types during the build. Each rule's page explains the fix.

        To accept a loss that a rule reports, put `[SuppressMessage("RpcNet", "RPCNET030")]` with the rule's ID on the
        declaration that the error points to. The attribute is in `System.Diagnostics.CodeAnalysis`. The rules run as an
        analyzer, so don't set `RunAnalyzers` to false in the build that you release.

        | Rule | Severity | Title |
        |---|---|---|

        """;

    private static readonly Rule[] All =
        [.. ReadAnalyzerRules().Append(ReadBuildWarning()).OrderBy(static r => r.Id, StringComparer.Ordinal)];

    [Fact]
    public void Index_EqualsTheRules()
    {
        var rows = All.Select(static r => $"| [{r.Id}]({r.Id}.md) | {r.Severity} | {r.Title} |\n");
        GeneratedFiles.Check($"{Folder}/README.md", IndexHead.ReplaceLineEndings("\n") + string.Concat(rows));
    }

    [Fact]
    public void Pages_AreThoseOfTheRules() => Assert.Equal(
        All.Select(static r => $"{r.Id}.md"),
        Directory.GetFiles(Path.Combine(Repository.Root, Folder), "RPCNET*.md").Select(Path.GetFileName).Order());

    [Fact]
    public void Pages_BeginWithTheirRule_AndHaveAFix() => Assert.All(All, static rule =>
    {
        var file = $"{Folder}/{rule.Id}.md";
        var page = File.ReadAllText(Path.Combine(Repository.Root, file));
        Assert.Contains("\n## Fix\n", page, StringComparison.Ordinal);

        var written = page[page.IndexOf("\n## ", StringComparison.Ordinal)..];
        var message = Regex.Replace(rule.Message, @"\{\d\}|\$\(\w+\)", "…")
            .Replace("<", "&lt;", StringComparison.Ordinal);
        GeneratedFiles.Check(file, $"# {rule.Id}: {rule.Title}\n\n> **{rule.Severity}:** {message}\n{written}");
    });

    private static IEnumerable<Rule> ReadAnalyzerRules() =>
        from analyzer in new DiagnosticAnalyzer[] { new ContractAnalyzer(), new LeaseAnalyzer() }
        from rule in analyzer.SupportedDiagnostics
        select new Rule(
            rule.Id,
            rule.DefaultSeverity.ToString(),
            rule.Title.ToString(CultureInfo.InvariantCulture),
            rule.MessageFormat.ToString(CultureInfo.InvariantCulture));

    /// <summary>The analyzers run only for C#, so MSBuild reports this rule. An MSBuild warning has no title.</summary>
    private static Rule ReadBuildWarning()
    {
        const string Id = "RPCNET051";
        const string Targets = "src/RpcNet.Abstractions/buildTransitive/RpcNet.Abstractions.targets";
        var warning = XDocument.Load(Path.Combine(Repository.Root, Targets))
            .Descendants().Single(static e => (string?)e.Attribute("Code") == Id);
        return new Rule(
            Id, warning.Name.LocalName, "Contract is declared in F# or Visual Basic", warning.Attribute("Text")!.Value);
    }

    private sealed record Rule(string Id, string Severity, string Title, string Message);
}
