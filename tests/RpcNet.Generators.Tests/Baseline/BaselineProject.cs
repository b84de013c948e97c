using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.Baseline;

/// <summary>A project that names orders.json as its baseline, with the options that the build targets pass.</summary>
internal sealed class BaselineProject(string? text, string use = "own") : AnalyzerConfigOptionsProvider
{
    public override AnalyzerConfigOptions GlobalOptions => new Option(BaselineFile.MissingProperty, text is null ? "orders.json" : "");

    private AdditionalText[] Files => text is null ? [] : [new TextFile(text)];

    public static CSharpCompilation Compile(string source) => GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + source));

    public static string Write(Compilation compilation) => BaselineJson.Write(GeneratedBaseline.ReadOrBuild(compilation, CancellationToken.None));

    public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

    public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => new Option(BaselineFile.Marker, use);

    public Compilation Generate(Compilation compilation)
    {
        GeneratorHarness.Driver(withPolyType: false).AddAdditionalTexts([.. Files]).WithUpdatedAnalyzerConfigOptions(this)
            .RunGeneratorsAndUpdateCompilation(compilation, out var generated, out var failures);
        Assert.Empty(failures);
        return generated;
    }

    /// <summary>Returns the diagnostics about the baseline, and crashes of the analyzer.</summary>
    public async Task<string[]> AnalyzeAsync(Compilation compilation) =>
        [.. (await compilation.WithAnalyzers([new ContractAnalyzer()], new AnalyzerOptions([.. Files], this)).GetAnalyzerDiagnosticsAsync())
            .Where(static d => d.Id == "AD0001" || d.Id.StartsWith("RPCNET02", StringComparison.Ordinal))
            .Select(static d => $"{d.Id} {d.GetMessage(CultureInfo.InvariantCulture)}")];

    private sealed class TextFile(string text) : AdditionalText
    {
        public override string Path => "/project/orders.json";

        public override SourceText GetText(CancellationToken cancellationToken = default) => SourceText.From(text);
    }

    private sealed class Option(string name, string setting) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value) => (value = key == name ? setting : null) is not null;
    }
}
