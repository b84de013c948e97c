using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Editing;

namespace RpcNet.Generators.CodeFixes;

/// <summary>RPCNET004 and 007: adds a unique wire name that ends with the name of the first argument.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class WireNameFix : NodeFix<MethodDeclarationSyntax>
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET004", "RPCNET007"];

    /// <summary>Not supported: two fixes could choose the same name.</summary>
    public override FixAllProvider? GetFixAllProvider() => null;

    private protected override Change? Find(Place place, MethodDeclarationSyntax node) =>
        place.Diagnostic.Properties.GetValueOrDefault("WireName") is { } name
            ? new($"Name it \"{name}\" on the wire", token => NameAsync(place.Document, node, name, token))
            : null;

    private static async Task<Document> NameAsync(
        Document document, MethodDeclarationSyntax method, string name, CancellationToken cancellationToken)
    {
        var editor = await DocumentEditor.CreateAsync(document, cancellationToken).ConfigureAwait(false);
        var argument = SyntaxFactory.AttributeArgument(
            SyntaxFactory.LiteralExpression(SyntaxKind.StringLiteralExpression, SyntaxFactory.Literal(name)))
            .WithNameEquals(SyntaxFactory.NameEquals("Name"))
            .NormalizeWhitespace();
        var existing = method.AttributeLists.SelectMany(l => l.Attributes)
            .FirstOrDefault(a => a.Name.ToString().EndsWith("RpcMethod", StringComparison.Ordinal));
        if (existing is null)
        {
            var list = Attributes.Of("global::RpcNet.RpcMethod");
            editor.AddAttribute(method, list.ReplaceNode(
                list.Attributes[0], list.Attributes[0].AddArgumentListArguments(argument)));
        }
        else
        {
            var others = existing.ArgumentList?.Arguments.Where(a => a.NameEquals?.Name.Identifier.Text != "Name") ?? [];
            editor.ReplaceNode(existing, existing.WithArgumentList(
                SyntaxFactory.AttributeArgumentList(SyntaxFactory.SeparatedList(others.Prepend(argument)))
                    .NormalizeWhitespace()));
        }

        return editor.GetChangedDocument();
    }
}
