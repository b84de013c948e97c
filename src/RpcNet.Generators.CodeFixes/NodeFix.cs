using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Base class for fixes that change a single syntax node.</summary>
/// <typeparam name="TNode">The type of the node. The diagnostic is reported at this node or within it.</typeparam>
public abstract class NodeFix<TNode> : CodeFixProvider
    where TNode : SyntaxNode
{
    /// <inheritdoc/>
    public override FixAllProvider? GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    /// <inheritdoc/>
    public sealed override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var document = context.Document;
        var root = await document.GetSyntaxRootAsync(context.CancellationToken).ConfigureAwait(false);
        var model = await document.GetSemanticModelAsync(context.CancellationToken).ConfigureAwait(false);
        if (root?.FindNode(context.Span).FirstAncestorOrSelf<TNode>() is { } node
            && model is not null
            && Find(new Place(context, root, model), node) is { } change)
        {
            context.RegisterCodeFix(
                CodeAction.Create(change.Title, change.ApplyAsync, $"{GetType().Name} {change.Title}"), context.Diagnostics);
        }
    }

    /// <summary>Returns the change for the node, or null if there is none.</summary>
    private protected abstract Change? Find(Place place, TNode node);

    /// <summary>The location of the node.</summary>
    private protected sealed class Place(CodeFixContext context, SyntaxNode root, SemanticModel model)
    {
        public Document Document => context.Document;

        public Diagnostic Diagnostic => context.Diagnostics[0];

        public SemanticModel Model => model;

        public CancellationToken CancellationToken => context.CancellationToken;

        /// <summary>Returns the document with the node replaced.</summary>
        public Task<Document> ReplaceAsync(SyntaxNode old, SyntaxNode replacement) =>
            Task.FromResult(Document.WithSyntaxRoot(root.ReplaceNode(old, replacement)));
    }

    /// <summary>A change with its title in the editor.</summary>
    private protected sealed class Change(string title, Func<CancellationToken, Task<Document>> applyAsync)
    {
        public string Title => title;

        public Func<CancellationToken, Task<Document>> ApplyAsync => applyAsync;
    }
}
