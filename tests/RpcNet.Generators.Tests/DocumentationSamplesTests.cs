using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.Tests;

/// <summary>The C# of the documentation compiles, page by page, against the packages' assemblies.</summary>
/// <remarks>
/// A block with types is a file. Any other block is the body of a method, whose parameters a comment above the block names:
/// <c>&lt;!-- given: IOrders orders --&gt;</c>. Code that readers don't need is in a comment that starts with <c>&lt;!-- csharp</c>.
/// A block below <c>&lt;!-- not compiled: reason --&gt;</c> is left out, and so are the copies of tests and files.
/// </remarks>
[Tier(Tier.CI)]
public sealed partial class DocumentationSamplesTests
{
    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.ComponentModel.DataAnnotations;
        global using System.Diagnostics;
        global using System.IO;
        global using System.Linq;
        global using System.Net;
        global using System.Net.Http;
        global using System.Runtime.CompilerServices;
        global using System.Security.Claims;
        global using System.Security.Cryptography.X509Certificates;
        global using System.Text.Json;
        global using System.Threading;
        global using System.Threading.Channels;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Authorization;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Diagnostics.HealthChecks;
        global using Microsoft.AspNetCore.Hosting;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.AspNetCore.Routing;
        global using Microsoft.EntityFrameworkCore;
        global using Microsoft.Extensions.AI;
        global using Microsoft.Extensions.Caching.Hybrid;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Diagnostics.HealthChecks;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using ModelContextProtocol.Server;
        global using OpenTelemetry;
        global using OpenTelemetry.Metrics;
        global using OpenTelemetry.Trace;
        global using PolyType;
        global using RpcNet;
        global using RpcNet.Balancing;
        global using RpcNet.Batching;
        global using RpcNet.Client;
        global using RpcNet.Cluster;
        global using RpcNet.Descriptions;
        global using RpcNet.Filters;
        global using RpcNet.Hosting;
        global using RpcNet.Transports;
        global using ZiggyCreatures.Caching.Fusion;
        """;

    // A sample may leave a variable unused, await nothing, or have public members without documentation.
    // CS1701 is about packages that were built for an older .NET, and projects ignore it by default.
    private static readonly HashSet<string> Accepted = ["CS0168", "CS0219", "CS1591", "CS1701", "CS1998", "CS8019", "CS8321", "CS8933"];

    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    internal static readonly MetadataReference[] References =
    [
        .. File.ReadLines(Path.Combine(Repository.Binaries(Repository.Assets, "RpcNet.Manual.References"), "References.txt"))
            .Select(static path => MetadataReference.CreateFromFile(path)),
    ];

    public static TheoryData<string> Pages =>
    [
        .. Directory.GetDirectories(Docs)
            .Where(static folder => Path.GetFileName(folder) != "reference")
            .SelectMany(static folder => Directory.GetFiles(folder, "*.md"))
            .Where(static page => Block().IsMatch(File.ReadAllText(page)))
            .Select(static page => Path.GetRelativePath(Docs, page)),
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Page_ItsSamples_Compile(string page)
    {
        var problems = Compile(File.ReadAllText(Path.Combine(Docs, page)));
        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Page_WithAMistake_DoesNotCompile()
    {
        const string Page = """
            <!-- given: int count -->
            ```csharp
            string text = count;
            ```
            """;
        Assert.Contains("CS0029", Assert.Single(Compile(Page)));
    }

    internal static List<string> Compile(string page)
    {
        var trees = new List<SyntaxTree> { GeneratorHarness.Parse(Usings, "Usings.cs") };
        foreach (Match block in Block().Matches(page))
        {
            if (block.Groups["skip"].Success)
            {
                continue;
            }

            var code = block.Groups["code"].Value + block.Groups["hidden"].Value;
            var line = page.AsSpan(0, block.Index).Count('\n') + 1;
            var tree = GeneratorHarness.Parse(code, $"line {line}");
            trees.Add(((CompilationUnitSyntax)tree.GetRoot()).Members.Any(static m => m is BaseTypeDeclarationSyntax)
                ? tree
                : GeneratorHarness.Parse(Method(line, block.Groups["given"].Value, code), $"line {line}"));
        }

        var compilation = GeneratorHarness.Compile(trees).WithReferences(References).WithOptions(
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        return [.. GeneratorHarness.WithGenerated(compilation).GetDiagnostics()
            .Where(static d => d.Severity >= DiagnosticSeverity.Warning && !Accepted.Contains(d.Id))
            .Select(static d => d.ToString())];
    }

    private static string Method(int line, string given, string code)
    {
        var parameters = given.Split(", ", StringSplitOptions.RemoveEmptyEntries).ToList();
        if (!parameters.Exists(static parameter => parameter.EndsWith(" builder", StringComparison.Ordinal)) && !code.Contains("var builder ="))
        {
            parameters.Insert(0, "HostApplicationBuilder builder");
        }

        var usings = LeadingUsings().Match(code).Value;
        var body = code[usings.Length..];

        // The end of a Program.cs returns the exit code.
        var result = body.Contains("return await RpcNetHost.") ? "Task<int>" : "Task";
        var method = $"public static async {result} RunAsync({string.Join(", ", parameters)})\n{{\n{body}\n}}";
        return $"{usings}internal static class Line{line} {{ private static string[] args => []; {method} }}";
    }

    [GeneratedRegex(@"^(using (static )?[\w.]+;.*\n)*")]
    private static partial Regex LeadingUsings();

    [GeneratedRegex(
        @"(?:<!-- (?:given: (?<given>[^\n]*?)|(?<skip>(?:not compiled|snippet|file): [^\n]*?)) -->\n)?^```csharp\n(?<code>.*?)^```|^<!-- csharp\n(?<hidden>.*?)^-->",
        RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
