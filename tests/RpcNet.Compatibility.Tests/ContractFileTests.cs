using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Compatibility.Tests.Support;
using RpcNet.Generators.Analysis;

namespace RpcNet.Compatibility.Tests;

/// <summary>The current analyzer checks contracts against the rpc.contract.json that the release's build wrote for them.</summary>
public sealed class ContractFileTests(Versions versions)
{
    private const string Usings =
        "global using System; global using System.Collections.Generic; global using System.Threading; global using System.Threading.Tasks;";

    [Fact]
    public async Task Contracts_Unchanged_OnlyGetTheHintToUpgrade() => Assert.Equal(
        [("RPCNET025", DiagnosticSeverity.Info)], (await AnalyzeAsync(static source => source)).Select(static d => (d.Id, d.Severity)).Distinct());

    [Theory]
    [InlineData("ClearAsync", "EmptyAsync", "RPCNET020")]
    [InlineData("int status", "string status", "RPCNET021")]
    public async Task Contracts_Changed_AreReported(string before, string after, string id) => Assert.Contains(
        await AnalyzeAsync(source => source.Replace(before, after, StringComparison.Ordinal)), diagnostic => diagnostic.Id == id);

    private async Task<IEnumerable<Diagnostic>> AnalyzeAsync(Func<string, string> edit)
    {
        var project = Path.Combine(versions.Released.Sources, "tests", Installation.App);
        var sources = Directory.GetFiles(Path.Combine(project, "Contracts")).Select(File.ReadAllText).Select(edit).Append(Usings);
        string[] libraries = ["RpcNet.Abstractions.dll", "PolyType.dll", "Nerdbank.MessagePack.dll"];
        var references = Directory.GetFiles(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "System.*.dll")
            .Concat(libraries.Select(library => Path.Combine(versions.Current.Binaries, library)));
        var compilation = CSharpCompilation.Create(
            Installation.App,
            sources.Select(static source => CSharpSyntaxTree.ParseText(source)),
            references.Select(static path => MetadataReference.CreateFromFile(path)),
            new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        var options = new AnalyzerOptions([new TextFile(Path.Combine(project, "rpc.contract.json"))]);
        return await compilation.WithAnalyzers([new ContractAnalyzer()], options).GetAnalyzerDiagnosticsAsync();
    }

    private sealed class TextFile(string path) : AdditionalText
    {
        public override string Path => path;

        public override SourceText GetText(CancellationToken cancellationToken = default) => SourceText.From(File.ReadAllText(path));
    }
}
