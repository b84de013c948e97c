using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Tests;

/// <summary>The program that a page prints in blocks marked <c>```csharp file=Name.cs</c>, built as a new console project would build it.</summary>
internal static partial class PrintedProgram
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    public static string ReadPage(string path) => File.ReadAllText(Path.Combine(Repository.Root, path));

    /// <summary>The compiler's errors and warnings.</summary>
    public static List<string> Check(string page) => Problems(Compile(page).GetDiagnostics());

    /// <summary>A later block replaces an earlier one with the same file name.</summary>
    private static Compilation Compile(string page)
    {
        var trees = CodeBlock().Matches(page)
            .GroupBy(static m => m.Groups["name"].Value)
            .Select(static file => GeneratorHarness.Parse(file.Last().Groups["text"].Value, file.Key))
            .Append(GeneratorHarness.Parse(ImplicitUsings, "Usings.cs"));
        return GeneratorHarness.WithGenerated(GeneratorHarness.Compile(trees)
            .WithOptions(new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable)));
    }

    /// <summary>A new project reports neither missing XML comments nor libraries that were built against older assemblies.</summary>
    private static List<string> Problems(IEnumerable<Diagnostic> diagnostics) =>
    [
        .. diagnostics.Where(static d => d.Severity >= DiagnosticSeverity.Warning && d.Id is not ("CS1591" or "CS1701"))
            .Select(static d => d.ToString()),
    ];

    [GeneratedRegex(@"```csharp file=(?<name>\S+)\n(?<text>.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
