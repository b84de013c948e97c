using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Editing;

namespace RpcNet.Generators.CodeFixes;

/// <summary>RPCNET012: removes the attribute.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class MisplacedRpcMethodFix : CodeFixProvider
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET012"];

    /// <inheritdoc/>
    public override FixAllProvider GetFixAllProvider() => WellKnownFixAllProviders.BatchFixer;

    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var editor = await DocumentEditor.CreateAsync(context.Document, context.CancellationToken).ConfigureAwait(false);
        var node = editor.OriginalRoot.FindNode(context.Span).FirstAncestorOrSelf<AttributeSyntax>();

        // A contract in another project can inherit an interface's method, and would lose the wire name.
        if (node?.Parent?.Parent is null
            or MethodDeclarationSyntax { Parent: InterfaceDeclarationSyntax, Body: null, ExpressionBody: null })
        {
            return;
        }

        editor.RemoveNode(node);
        context.RegisterCodeFix(
            CodeAction.Create("Remove [RpcMethod]", _ => Task.FromResult(editor.GetChangedDocument()), nameof(MisplacedRpcMethodFix)),
            context.Diagnostics);
    }
}
