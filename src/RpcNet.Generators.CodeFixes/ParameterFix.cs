using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Simplification;

namespace RpcNet.Generators.CodeFixes;

/// <summary>
/// RPCNET003: passes <c>ref</c> and <c>in</c> parameters by value, moves a CancellationToken to the end, and replaces a span of bytes with
/// memory. There is no fix for an <c>out</c> parameter.
/// </summary>
[ExportCodeFixProvider(LanguageNames.CSharp), Shared]
public sealed class ParameterFix : NodeFix<ParameterSyntax>
{
    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds => ["RPCNET003"];

    private protected override Change? Find(Place place, ParameterSyntax node) =>
        node.Parent is ParameterListSyntax list
        && place.Model.GetDeclaredSymbol(node, place.CancellationToken) is { } symbol
        && Fixed(list, node, symbol) is var (title, replacement)
            ? new(title, _ => place.ReplaceAsync(list, replacement))
            : null;

    private static (string Title, ParameterListSyntax List)? Fixed(
        ParameterListSyntax list, ParameterSyntax parameter, IParameterSymbol symbol)
    {
        if (symbol.RefKind is RefKind.Ref or RefKind.In or RefKind.RefReadOnlyParameter)
        {
            var kept = parameter.Modifiers.Where(m =>
                !m.IsKind(SyntaxKind.RefKeyword) && !m.IsKind(SyntaxKind.InKeyword) && !m.IsKind(SyntaxKind.ReadOnlyKeyword));
            return ("Pass by value", list.ReplaceNode(
                parameter, parameter.WithModifiers(SyntaxFactory.TokenList(kept)).WithTriviaFrom(parameter)));
        }

        var type = symbol.Type.ToDisplayString();
        if (symbol.RefKind == RefKind.None && type == "System.Threading.CancellationToken"
            && list.Parameters.Count(p => p.Type?.ToString() == parameter.Type?.ToString()) == 1
            && !list.Parameters.Any(p => p.Modifiers.Any(SyntaxKind.ParamsKeyword)))
        {
            // Keep the separators in place, because they hold the line breaks.
            var order = list.Parameters.Where(p => p != parameter).Append(parameter).Select((p, i) =>
                p.WithTriviaFrom(list.Parameters[i]));
            return ("Move to the end", list.WithParameters(
                SyntaxFactory.SeparatedList(order, list.Parameters.GetSeparators())));
        }

        var isByteSpan = type is "System.Span<byte>" or "System.ReadOnlySpan<byte>";
        if (symbol.RefKind == RefKind.None && isByteSpan && parameter.Type is not null)
        {
            var memory = SyntaxFactory.ParseTypeName("global::System.ReadOnlyMemory<byte>")
                .WithAdditionalAnnotations(Simplifier.Annotation)
                .WithTriviaFrom(parameter.Type);
            return ("Take ReadOnlyMemory<byte>", list.ReplaceNode(
                parameter, parameter.WithType(memory).WithModifiers(default).WithTriviaFrom(parameter)));
        }

        return null;
    }
}
