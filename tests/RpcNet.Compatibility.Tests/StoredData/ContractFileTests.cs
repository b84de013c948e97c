using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Compatibility.Tests.Support;
using RpcNet.Generators.Analysis;

namespace RpcNet.Compatibility.Tests.StoredData;

/// <summary>The current analyzer checks contracts against the rpc.contract.json that a release's build wrote for them.</summary>
public sealed class ContractFileTests(Versions versions)
{
    private const string Usings =
        "global using System; global using System.Collections.Generic; global using System.Threading; global using System.Threading.Tasks;"
        + "global using System.IO; global using RpcNet;";

    private const string Version1 = "version1-55d545a";
    private const string Version2 = "version2-f43d214";
    private const string Version2OfTheRelease = "version2-edc9778";

    private static readonly (string Before, string After, string Id)[] MethodChanges =
    [
        ("ClearAsync", "EmptyAsync", "RPCNET020"),
        ("int status", "string status", "RPCNET021"),
        ("ValueTask<Order> FindAsync", "ValueTask<int> FindAsync", "RPCNET021"),
        ("IAsyncEnumerable<int> prices", "IAsyncEnumerable<string> prices", "RPCNET021"),
    ];

    /// <summary>Version 1 has only the names of messages, so it can't show these changes.</summary>
    private static readonly (string Before, string After, string Id)[] MessageChanges =
    [
        ("decimal Money", "string Money", "RPCNET021"),
        ("Tag = 2", "Tag = 3", "RPCNET021"),
        ("[RpcError<SoldOutException>]", "", "RPCNET021"),
        ("string? Note = null", "string Gift, string? Note = null", "RPCNET021"),
    ];

    public static IEnumerable<TheoryDataRow<string, string, string, string>> Changes =>
        from fixture in (string[])[Version1, Version2, Version2OfTheRelease]
        from change in fixture == Version1 ? MethodChanges : MethodChanges.Concat(MessageChanges)
        select new TheoryDataRow<string, string, string, string>(fixture, change.Before, change.After, change.Id);

    [Fact]
    public async Task Contracts_UnchangedSinceVersion1_OnlyGetTheHintToUpgrade() => Assert.Equal(
        [("RPCNET025", DiagnosticSeverity.Info)], (await AnalyzeAsync(Version1, static source => source)).Select(static d => (d.Id, d.Severity)).Distinct());

    [Theory]
    [InlineData(Version2)]
    [InlineData(Version2OfTheRelease)]
    public async Task Contracts_UnchangedSinceVersion2_MatchTheFile(string fixture) =>
        Assert.Empty(await AnalyzeAsync(fixture, static source => source));

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Contracts_Changed_AreReported(string fixture, string before, string after, string id) => Assert.Contains(
        await AnalyzeAsync(fixture, source => source.Replace(before, after, StringComparison.Ordinal)), diagnostic => diagnostic.Id == id);

    private async Task<IEnumerable<Diagnostic>> AnalyzeAsync(string fixture, Func<string, string> edit)
    {
        string[] files = fixture == Version1 ? ["IOrders.cs"] : ["IOrders.cs", "IStore.cs"];
        var sources = files.Select(static file => File.ReadAllText(Fixtures.GetPath("baselines", file))).Select(edit).Append(Usings);
        string[] libraries = ["RpcNet.Abstractions.dll", "PolyType.dll", "Nerdbank.MessagePack.dll"];
        var references = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll")
            .Concat(libraries.Select(library => Path.Combine(versions.Rebuilt.Binaries, library)));
        var compilation = CSharpCompilation.Create(
            "Shop",
            sources.Select(static source => CSharpSyntaxTree.ParseText(source)),
            references.Select(static path => MetadataReference.CreateFromFile(path)),
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        var options = new AnalyzerOptions([new TextFile(Fixtures.GetPath("baselines", fixture, "rpc.contract.json"))]);
        return await compilation.WithAnalyzers([new ContractAnalyzer()], options).GetAnalyzerDiagnosticsAsync();
    }

    private sealed class TextFile(string path) : AdditionalText
    {
        public override string Path => path;

        public override SourceText GetText(CancellationToken cancellationToken = default) => SourceText.From(File.ReadAllText(path));
    }
}
