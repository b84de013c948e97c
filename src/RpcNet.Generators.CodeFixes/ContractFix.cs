using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Fixes all signatures of a contract together, because "fix all" covers only one rule and the changes interact.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class ContractFix : CodeFixProvider
{
    private const string Title = "Convert the interface to a contract";

    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds =>
        ["RPCNET001", "RPCNET002", "RPCNET003", "RPCNET004", "RPCNET006", "RPCNET007"];

    /// <inheritdoc/>
    public override FixAllProvider GetFixAllProvider() => new FixAll();

    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var solution = context.Document.Project.Solution;
        var type = await FindInterfaceAsync(solution, context.Diagnostics[0], context.CancellationToken).ConfigureAwait(false);
        var hasClash = context.Diagnostics.Any(d => d.Id is "RPCNET004" or "RPCNET007");
        if (type is not null && (hasClash || MethodPlan.Of(type, solution).Any(m => m.IsInvalid || m.AddsToken)))
        {
            context.RegisterCodeFix(CreateAction(solution, context.Diagnostics), context.Diagnostics);
        }
    }

    private static CodeAction CreateAction(Solution solution, IEnumerable<Diagnostic> diagnostics) =>
        CodeAction.Create(Title, token => ConvertAsync(solution, diagnostics, token), nameof(ContractFix));

    private static async Task<INamedTypeSymbol?> FindInterfaceAsync(Solution solution, Diagnostic diagnostic, CancellationToken token)
    {
        var place = diagnostic.Location;
        var node = place.SourceTree?.GetRoot(token).FindNode(place.SourceSpan).FirstAncestorOrSelf<InterfaceDeclarationSyntax>();
        return node is not null && solution.GetDocument(node.SyntaxTree) is { } document
            ? (await document.GetSemanticModelAsync(token).ConfigureAwait(false)).GetDeclaredSymbol(node, token)
            : null;
    }

    private static async Task<Solution> ConvertAsync(Solution solution, IEnumerable<Diagnostic> diagnostics, CancellationToken token)
    {
        var found = await Task.WhenAll(diagnostics.Select(d => FindInterfaceAsync(solution, d, token))).ConfigureAwait(false);
        var reported = found.OfType<INamedTypeSymbol>().Distinct<INamedTypeSymbol>(SymbolEqualityComparer.Default).ToList();
        var compilations = await Task.WhenAll(solution.Projects.Select(p => p.GetCompilationAsync(token))).ConfigureAwait(false);
        var contracts = compilations.OfType<CSharpCompilation>()
            .SelectMany(c => c.GetSymbolsWithName(_ => true, SymbolFilter.Type, token).OfType<INamedTypeSymbol>())
            .Where(t => Attributes.Find(t, "RpcNet.RpcServiceAttribute") is not null)
            .ToList();

        // One at a time, because contracts can share a base. Derived contracts are first: they see most of the names.
        var result = solution;
        var selected = contracts.Where(c => reported.Any(r => MethodNames.Includes(c, r)));
        foreach (var contract in selected.OrderByDescending(c => c.AllInterfaces.Length).ThenBy(c => c.Name, StringComparer.Ordinal))
        {
            var project = result.GetProject(solution.GetProject(contract.ContainingAssembly, token)!.Id)!;
            var compilation = await project.GetCompilationAsync(token).ConfigureAwait(false);
            var current = DocumentationCommentId.GetFirstSymbolForDeclarationId(contract.GetDocumentationCommentId()!, compilation!);
            var methods = current is INamedTypeSymbol type ? MethodPlan.Of(type, result) : [];
            MethodNames.Assign(methods, contracts);
            result = await new ContractEditor(result, token).ApplyAsync(methods).ConfigureAwait(false);
        }

        return result;
    }

    private sealed class FixAll : FixAllProvider
    {
        public override async Task<CodeAction?> GetFixAsync(FixAllContext context)
        {
            var searches = context.Scope switch
            {
                FixAllScope.Document => [context.GetDocumentDiagnosticsAsync(context.Document!)],
                FixAllScope.Project => [context.GetAllDiagnosticsAsync(context.Project)],
                _ => context.Solution.Projects.Select(context.GetAllDiagnosticsAsync),
            };
            return CreateAction(context.Solution, (await Task.WhenAll(searches).ConfigureAwait(false)).SelectMany(d => d));
        }
    }
}
