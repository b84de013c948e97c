using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Editing;

namespace RpcNet.Generators.CodeFixes;

/// <summary>RPCNET012: removes the attribute.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class MisplacedRpcMethodFix : NodeFix<AttributeSyntax>
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET012"];

    // A contract in another project can inherit an interface's method, and would lose the wire name.
    private protected override Change? Find(Place place, AttributeSyntax node) =>
        node.Parent?.Parent is MethodDeclarationSyntax { Parent: InterfaceDeclarationSyntax, Body: null, ExpressionBody: null }
            ? null
            : new("Remove [RpcMethod]", async token =>
            {
                var editor = await DocumentEditor.CreateAsync(place.Document, token).ConfigureAwait(false);
                editor.RemoveNode(node);
                return editor.GetChangedDocument();
            });
}
