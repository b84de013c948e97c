using System.Text;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.Tests;

/// <summary>The C# of the documentation compiles, page by page, against the packages' assemblies.</summary>
/// <remarks>
/// A block with types is a file. Any other block is the body of a method, whose parameters a comment above the block names:
/// <c>&lt;!-- given: IOrders orders --&gt;</c>. Code that readers don't need is in a comment that starts with <c>&lt;!-- csharp</c>.
/// A block below <c>&lt;!-- not compiled: reason --&gt;</c> is left out.
/// </remarks>
[Tier(Tier.System)]
public sealed partial class DocumentationSamplesTests
{
    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Diagnostics;
        global using System.IO;
        global using System.Linq;
        global using System.Net;
        global using System.Runtime.CompilerServices;
        global using System.Security.Claims;
        global using System.Security.Cryptography.X509Certificates;
        global using System.Text.Json;
        global using System.Threading;
        global using System.Threading.Channels;
        global using System.Threading.Tasks;
        global using Microsoft.Extensions.AI;
        global using Microsoft.Extensions.Caching.Hybrid;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using ModelContextProtocol.Server;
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
    private static readonly HashSet<string> Accepted = ["CS0168", "CS0219", "CS1591", "CS1998", "CS8019", "CS8321", "CS8933"];

    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    public static TheoryData<string> Pages =>
    [
        .. new[] { "write-services", "call-services", "run-a-cluster" }
            .SelectMany(static folder => Directory.GetFiles(Path.Combine(Docs, folder), "*.md"))
            .Append(Path.Combine(Docs, "operate", "rpcnet-tool.md"))
            .Where(static page => Block().IsMatch(File.ReadAllText(page)))
            .Select(static page => Path.GetRelativePath(Docs, page)),
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Page_ItsSamples_Compile(string page) => Assert.Empty(Compile(File.ReadAllText(Path.Combine(Docs, page))));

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

    private static List<string> Compile(string page)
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

        var compilation = GeneratorHarness.Compile(trees).WithOptions(
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        return [.. GeneratorHarness.WithGenerated(compilation).GetDiagnostics()
            .Where(static d => d.Severity >= DiagnosticSeverity.Warning && !Accepted.Contains(d.Id))
            .Select(static d => d.ToString())];
    }

    private static string Method(int line, string given, string code) => new StringBuilder()
        .Append("internal static class Line").Append(line)
        .Append(" { public static async Task RunAsync(HostApplicationBuilder builder")
        .Append(given.Length > 0 ? ", " : "").Append(given)
        .Append(")\n{\n").Append(code).Append("\n} }")
        .ToString();

    [GeneratedRegex(
        @"(?:<!-- (?:given: (?<given>[^\n]*?)|(?<skip>not compiled: [^\n]*?)) -->\n)?^```csharp\n(?<code>.*?)^```|^<!-- csharp\n(?<hidden>.*?)^-->",
        RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
