using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Tests;

/// <summary>The C# in the manual of 0.6, read from the repository's history, compiles against the working tree.</summary>
[Tier(Tier.CI)]
public sealed class ReleasedManualTests
{
    private const string Commit = "edc977802f1b2287b0a00f837f60ecd63b57a44e";

    /// <summary>The implicit usings of a web project that the programs need.</summary>
    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        """;

    [Fact]
    public Task Samples_OfTheRelease_Compile() => AssertCompileAsync("^```csharp$", DocumentationSamplesTests.Compile);

    [Fact]
    public Task Programs_OfTheRelease_Compile() => AssertCompileAsync("^```csharp file=", CompilePrograms);

    /// <summary>Checks each page that has a line with the pattern. The generated references show mistakes on purpose.</summary>
    private static async Task AssertCompileAsync(string pattern, Func<string, List<string>> findProblems)
    {
        var found = await GitAsync("grep", "--name-only", pattern, Commit, "--", "README.md", "docs", ":!docs/reference");
        var pages = found.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        var problems = new List<string>();
        foreach (var page in pages)
        {
            var text = (await GitAsync("show", page)).ReplaceLineEndings("\n");
            problems.AddRange(findProblems(text).Select(problem => $"{page}, {problem}"));
        }

        Assert.NotEmpty(pages);
        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    /// <summary>Compiles each Program.cs of a page with the page's other files.</summary>
    private static List<string> CompilePrograms(string page)
    {
        var files = Regex.Matches(page, @"```csharp file=(?<name>\S+)\n(?<text>.*?)```", RegexOptions.Singleline)
            .Select(static block => GeneratorHarness.Parse(block.Groups["text"].Value, block.Groups["name"].Value))
            .Append(GeneratorHarness.Parse(Usings, "Usings.cs"))
            .ToList();
        var programs = files.FindAll(static file => Path.GetFileName(file.FilePath) == "Program.cs");
        Assert.NotEmpty(programs);

        var options = new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable);
        var problems = new List<string>();
        foreach (var program in programs)
        {
            var compilation = GeneratorHarness.Compile(files.Except(programs).Append(program))
                .WithReferences(DocumentationSamplesTests.References)
                .WithOptions(options);
            var diagnostics = GeneratorHarness.WithGenerated(compilation).GetDiagnostics();
            problems.AddRange(diagnostics.Where(static d => d.Severity == DiagnosticSeverity.Error).Select(static d => $"{d}"));
        }

        return problems;
    }

    private static Task<string> GitAsync(params string[] arguments)
    {
        Needs.History();
        return Shell.RunAsync(new("git", ["-C", Repository.Root, .. arguments]) { StandardOutputEncoding = Encoding.UTF8 });
    }
}
