using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Text;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.CodeFixes;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.CodeFixes;

[Tier(Tier.CI)]
public sealed class SendAsJsonFixTests
{
    private const string Source = """
        [RpcService("s")] public interface IService { Task Send(A a, A again, B<int> b, CancellationToken c); }
        public record A(object Value);
        public record B<T>(object Value);
        """;

    [Fact]
    public async Task FixAll_Twice_AddsEachLineOnce()
    {
        var project = await FixAllAsync(await FixAllAsync(Create(trims: false), Advice()), Advice());
        const string Lines = "[assembly: RpcNet.RpcJson(typeof(A))]\n[assembly: RpcNet.RpcJson(typeof(B<>))]\n";
        Assert.Equal(AnalyzerHarness.Usings + Lines + Source, (await Assert.Single(project.Documents).GetTextAsync()).ToString());
        Assert.Empty(await AnalyzeAsync(project));
    }

    [Fact]
    public async Task FixAll_WithTrimming_AddsOneContext()
    {
        var project = await FixAllAsync(Create(trims: true), Advice());
        var open = Assert.Single(await AnalyzeAsync(project));
        Assert.Equal("RPCNET037", open.Id);
        project = await FixAllAsync(project, [open]);
        Assert.Empty(await AnalyzeAsync(project));
        Assert.Single((await project.Documents.Last().GetTextAsync()).Lines, l => $"{l}".Contains("class", StringComparison.Ordinal));
    }

    private static IEnumerable<Diagnostic> Advice() => "A B<> A".Split(' ').Select(static type => Diagnostic.Create(
        Rules.LostMember, null, ImmutableDictionary<string, string?>.Empty.Add("JsonType", "global::" + type), "", ""));

    private static Project Create(bool trims) => new AdhocWorkspace().AddProject("Contracts", LanguageNames.CSharp)
        .WithMetadataReferences(GeneratorHarness.References)
        .AddDocument("Contract.cs", AnalyzerHarness.Usings + Source).Project
        .AddAnalyzerConfigDocument(
            ".globalconfig",
            SourceText.From($"is_global = true\nbuild_property.EnableTrimAnalyzer = {trims}"),
            filePath: Path.GetFullPath(".globalconfig")).Project;

    private static async Task<ImmutableArray<Diagnostic>> AnalyzeAsync(Project project) => await (await project.GetCompilationAsync())!
        .WithAnalyzers([new ContractAnalyzer()], project.AnalyzerOptions).GetAnalyzerDiagnosticsAsync();

    private static async Task<Project> FixAllAsync(Project project, IEnumerable<Diagnostic> diagnostics)
    {
        var fix = new SendAsJsonFix();
        var context =
            new FixAllContext(project, fix, FixAllScope.Solution, null, fix.FixableDiagnosticIds, new Given(diagnostics), default);
        var operations = await (await fix.GetFixAllProvider().GetFixAsync(context))!.GetOperationsAsync(default);
        return operations.OfType<ApplyChangesOperation>().Single().ChangedSolution.GetProject(project.Id)!;
    }

    private sealed class Given(IEnumerable<Diagnostic> all) : FixAllContext.DiagnosticProvider
    {
        public override Task<IEnumerable<Diagnostic>> GetAllDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
            Task.FromResult(all);

        public override Task<IEnumerable<Diagnostic>> GetDocumentDiagnosticsAsync(Document document, CancellationToken cancellationToken) =>
            Task.FromResult(all);

        public override Task<IEnumerable<Diagnostic>> GetProjectDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
            Task.FromResult(all);
    }
}
