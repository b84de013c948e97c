using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Analysis;
using RpcNet.Generators.CodeFixes;

namespace RpcNet.Generators.Tests.CodeFixes;

/// <summary>Applies <see cref="ContractFix"/> as an editor does. Each project references the earlier ones.</summary>
internal sealed class FixWorkspace : FixAllContext.DiagnosticProvider
{
    public const string Usings = "using System;\nusing System.Collections.Generic;\nusing System.Threading;\n"
        + "using System.Threading.Tasks;\nusing RpcNet;\n\n";

    private static readonly MetadataReference[] References =
    [
        .. GeneratorHarness.References.Where(r => Path.GetFileNameWithoutExtension(r.Display) is "System.Private.CoreLib"
            or "System.Runtime" or "System.Memory" or "System.Collections"
            or "RpcNet.Abstractions" or "PolyType" or "Nerdbank.MessagePack"),
    ];

    private Solution _solution = new AdhocWorkspace().CurrentSolution;
    private string? _rule;

    public FixWorkspace(params string[][] projects)
    {
        foreach (var files in projects)
        {
            var name = $"P{_solution.ProjectIds.Count}";
            var project = _solution.AddProject(name, name, LanguageNames.CSharp)
                .WithParseOptions(GeneratorHarness.ParseOptions)
                .WithCompilationOptions(new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary))
                .WithMetadataReferences(References)
                .WithProjectReferences(_solution.ProjectIds.Select(id => new ProjectReference(id)));
            _solution = files.Aggregate(project, (p, text) => p.AddDocument($"F{p.DocumentIds.Count}.cs", text).Project).Solution;
        }
    }

    /// <summary>Fixes the first diagnostic, or all of its rule in the scope, and returns the text of each file.</summary>
    public async Task<string[]> FixAsync(FixAllScope? scope = FixAllScope.Solution, string? rule = null)
    {
        var fix = new ContractFix();
        var first = (await Task.WhenAll(_solution.Projects.Select(AnalyzeAsync))).SelectMany(d => d)
            .First(d => rule is null ? fix.FixableDiagnosticIds.Contains(d.Id) : d.Id == rule);
        var document = _solution.GetDocument(first.Location.SourceTree)!;
        _rule = first.Id;
        CodeAction? action = null;
        await fix.RegisterCodeFixesAsync(new CodeFixContext(document, first, (a, _) => action = a, default));
        if (scope is not null)
        {
            action = await fix.GetFixAllProvider().GetFixAsync(
                new(document, fix, scope.Value, action?.EquivalenceKey, [_rule], this, default));
        }

        _solution = (await action!.GetOperationsAsync(default)).OfType<ApplyChangesOperation>().Single().ChangedSolution;
        var texts = new List<string>();
        foreach (var file in _solution.Projects.SelectMany(p => p.Documents))
        {
            // Parse the text again: a tree can be valid while its text isn't.
            texts.Add((await file.GetTextAsync()).ToString().ReplaceLineEndings("\n"));
            _solution = _solution.RemoveDocument(file.Id).AddDocument(file.Id, file.Name, texts[^1]);
        }

        return [.. texts];
    }

    /// <summary>Checks the errors of the compiler, also in generated code, and the analyzer's errors and warnings.</summary>
    public async Task AssertReportsAsync(params string[] rules)
    {
        var found = new List<Diagnostic>();
        foreach (var project in _solution.Projects)
        {
            GeneratorHarness.Driver(withPolyType: false)
                .RunGeneratorsAndUpdateCompilation((await project.GetCompilationAsync())!, out var compilation, out _);
            found.AddRange(compilation.GetDiagnostics().Where(d => d.Severity == DiagnosticSeverity.Error));
            found.AddRange((await AnalyzeAsync(project)).Where(d => d.Severity >= DiagnosticSeverity.Warning));
        }

        Assert.True(
            found.Select(d => d.Id).Distinct().SequenceEqual(rules),
            $"{string.Join('\n', found.Take(10))}\n{found.FirstOrDefault()?.Location.SourceTree}");
    }

    public override async Task<IEnumerable<Diagnostic>> GetAllDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
        (await AnalyzeAsync(project)).Where(d => d.Id == _rule);

    public override async Task<IEnumerable<Diagnostic>> GetDocumentDiagnosticsAsync(
        Document document, CancellationToken cancellationToken) =>
        (await GetAllDiagnosticsAsync(document.Project, cancellationToken)).Where(d => d.Location.SourceTree?.FilePath == document.Name);

    public override Task<IEnumerable<Diagnostic>> GetProjectDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
        Task.FromResult<IEnumerable<Diagnostic>>([]);

    private static async Task<IEnumerable<Diagnostic>> AnalyzeAsync(Project project) =>
        (await (await project.GetCompilationAsync())!.WithAnalyzers([new ContractAnalyzer()]).GetAnalyzerDiagnosticsAsync())
            .OrderBy(d => d.Location.SourceTree?.FilePath, StringComparer.Ordinal)
            .ThenBy(d => d.Location.SourceSpan.Start);
}
