using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Adds [RpcJson] for the type that a diagnostic names. A project gets at most one context.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class SendAsJsonFix : CodeFixProvider
{
    private const string Title = "Send the type as its JSON";
    private const string TypeProperty = "JsonType";
    private const string Context = "RpcJsonContext";
    private const string Json = "System.Text.Json.Serialization";

    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds { get; } =
        ["RPCNET016", "RPCNET030", "RPCNET033", "RPCNET034", "RPCNET035", "RPCNET036", "RPCNET037", "RPCNET039"];

    /// <inheritdoc/>
    public override FixAllProvider GetFixAllProvider() => new All();

    /// <inheritdoc/>
    public override Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        foreach (var diagnostic in context.Diagnostics.Where(static d => d.Properties.ContainsKey(TypeProperty)))
        {
            context.RegisterCodeFix(CodeAction.Create(Title, c => AddAsync(context.Document.Project, [diagnostic], c), Title), diagnostic);
        }

        return Task.CompletedTask;
    }

    private static async Task<Solution> AddAsync(Project project, IEnumerable<Diagnostic> diagnostics, CancellationToken cancellationToken)
    {
        project.AnalyzerOptions.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue("build_property.EnableTrimAnalyzer", out var trims);
        var types = diagnostics.Select(static d => d.Properties.GetValueOrDefault(TypeProperty)).OfType<string>();

        // dotnet format doesn't save new files.
        var compilation = await project.GetCompilationAsync(cancellationToken).ConfigureAwait(false);
        var file = compilation!.GetSymbolsWithName(Context, SymbolFilter.Type, cancellationToken).SelectMany(static c => c.Locations)
            .Concat(diagnostics.Select(static d => d.Location).OrderBy(static l => l.SourceTree?.FilePath, StringComparer.Ordinal))
            .SelectMany(l => project.Documents.Where(d => (d.FilePath ?? d.Name) == l.SourceTree?.FilePath))
            .Concat(project.Documents).FirstOrDefault()?.Id;
        foreach (var type in types.Distinct().OrderByDescending(static t => t, StringComparer.Ordinal))
        {
            var document = project.GetDocument(file!)!;
            var root = (CompilationUnitSyntax)(await document.GetSyntaxRootAsync(cancellationToken).ConfigureAwait(false))!;

            // A context can't list an open generic type. RPCNET037 then asks for each closed one.
            var needsContext = "true".Equals(trims, StringComparison.OrdinalIgnoreCase) && !type.Contains("<>") && !type.Contains("<,");
            project = document.WithText(SourceText.From(Add(root, type.Replace("global::", ""), needsContext))).Project;
        }

        return project.Solution;
    }

    private static string Add(CompilationUnitSyntax root, string type, bool needsContext)
    {
        var text = root.ToFullString();
        var end = text.Contains("\r\n") ? "\r\n" : "\n";
        var line = $"[{(needsContext ? $"{Json}.JsonSerializable" : "assembly: RpcNet.RpcJson")}(typeof({type}))]{end}";
        var context = root.DescendantNodes().OfType<ClassDeclarationSyntax>().FirstOrDefault(static c => c.Identifier.Text == Context);
        return text.Contains(line) ? text
            : !needsContext ? text.Insert(root.Usings.FullSpan.End, line)
            : context is not null ? text.Insert(context.SpanStart, line)
            : $"{text.TrimEnd()}{end}{end}{line}[RpcNet.RpcJson]{end}internal sealed partial class {Context} : {Json}.JsonSerializerContext;{end}";
    }

    /// <summary>The batch fixer can't merge changes that each create the context.</summary>
    private sealed class All : FixAllProvider
    {
        public override async Task<CodeAction?> GetFixAsync(FixAllContext fixAllContext)
        {
            var solution = fixAllContext.Solution;
            foreach (var project in fixAllContext.Scope == FixAllScope.Solution ? solution.Projects : [fixAllContext.Project])
            {
                var diagnostics = await (fixAllContext.Scope == FixAllScope.Document
                    ? fixAllContext.GetDocumentDiagnosticsAsync(fixAllContext.Document!)
                    : fixAllContext.GetAllDiagnosticsAsync(project)).ConfigureAwait(false);
                solution = await AddAsync(solution.GetProject(project.Id)!, diagnostics, fixAllContext.CancellationToken)
                    .ConfigureAwait(false);
            }

            return CodeAction.Create(Title, _ => Task.FromResult(solution));
        }
    }
}
