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
internal sealed class BaselineProject(string? text, params string[] flags) : AnalyzerConfigOptionsProvider
{
    public override AnalyzerConfigOptions GlobalOptions => new Options(flags);

    private AdditionalText[] Files => text is null ? [] : [new TextFile(text)];

    public static CSharpCompilation Compile(string source) => GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + source));

    public static string Write(Compilation compilation) => BaselineJson.Write(GeneratedBaseline.ReadOrBuild(compilation, CancellationToken.None));

    public override AnalyzerConfigOptions GetOptions(SyntaxTree tree) => GlobalOptions;

    public override AnalyzerConfigOptions GetOptions(AdditionalText textFile) => GlobalOptions;

    public Compilation Generate(Compilation compilation)
    {
        GeneratorHarness.Driver(withPolyType: false).AddAdditionalTexts([.. Files]).WithUpdatedAnalyzerConfigOptions(this)
            .RunGeneratorsAndUpdateCompilation(compilation, out var generated, out var failures);
        Assert.Empty(failures);
        return generated;
    }

    /// <summary>Returns what the generator tells the build targets to do.</summary>
    public string Decide(Compilation compilation)
    {
        var text = BaselineUpdate.Generate(compilation, BaselineSettings.Of(this), Files.FirstOrDefault(), CancellationToken.None);
        return text["// ".Length..text.IndexOf('\n', StringComparison.Ordinal)];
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

    private sealed class Options(string[] flags) : AnalyzerConfigOptions
    {
        public override bool TryGetValue(string key, [NotNullWhen(true)] out string? value)
        {
            value = key == BaselineSettings.NameProperty ? "orders.json" : flags.Contains(key) ? "true" : null;
            return value is not null;
        }
    }
}
