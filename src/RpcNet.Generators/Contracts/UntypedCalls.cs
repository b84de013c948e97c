using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RpcNet.Generators.Messages;

namespace RpcNet.Generators.Contracts;

/// <summary>Finds the messages of methods without a contract, which MapUnary serves and CallAsync calls, and those of topics.</summary>
internal static class UntypedCalls
{
    private static readonly ConditionalWeakTable<SyntaxTree, SyntaxNode[]> Candidates = new();

    public static bool IsCandidate(SyntaxNode node) => node is InvocationExpressionSyntax
    {
        Expression: MemberAccessExpressionSyntax
        {
            Name: { Identifier.Text: "MapUnary" or "AddClusterTopic" } or GenericNameSyntax { Identifier.Text: "CallAsync", Arity: 2 },
        },
    };

    public static IEnumerable<Payload> Payloads(Compilation compilation, CancellationToken cancellationToken) =>
        All(compilation, cancellationToken).SelectMany(call => call.Method.TypeArguments.Where(new TypeTable(compilation).CanName)
            .Select(t => new Payload(t, call.Method.Name, call.Place) { IsStrict = false }));

    public static IEnumerable<UntypedCall> All(Compilation compilation, CancellationToken cancellationToken) => compilation.SyntaxTrees.SelectMany(tree =>
        Candidates.GetValue(tree, Find) is { Length: > 0 } calls && compilation.GetSemanticModel(tree) is var semantics
            ? calls.Select(call => Parse(call, semantics, cancellationToken)).OfType<UntypedCall>()
            : []);

    /// <summary>A call whose handler uses generated code has only candidates while the generator runs.</summary>
    private static UntypedCall? Parse(SyntaxNode call, SemanticModel semantics, CancellationToken cancellationToken) =>
        semantics.GetSymbolInfo(call, cancellationToken) is var found
        && (found.Symbol ?? found.CandidateSymbols.FirstOrDefault()) is IMethodSymbol { ContainingAssembly.Name: "RpcNet.Core" or "RpcNet.Hosting" } method
        && method.Parameters.Any(static p => p.Type.SpecialType == SpecialType.System_String)
            ? new UntypedCall(method, method.Name == "AddClusterTopic" ? null : FindName(call, semantics, cancellationToken), call.GetLocation())
            : null;

    /// <summary>The name is the first argument that's a string.</summary>
    private static string? FindName(SyntaxNode call, SemanticModel semantics, CancellationToken cancellationToken)
    {
        var name = ((InvocationExpressionSyntax)call).ArgumentList.Arguments
            .OrderByDescending(static a => a.NameColon?.Name.Identifier.Text is "name" or "method")
            .FirstOrDefault(a => semantics.GetTypeInfo(a.Expression, cancellationToken).Type?.SpecialType == SpecialType.System_String);
        return name is null ? null : semantics.GetConstantValue(name.Expression, cancellationToken).Value as string;
    }

    private static SyntaxNode[] Find(SyntaxTree tree) =>
        tree.GetText().ToString() is var text && (text.Contains("MapUnary") || text.Contains("CallAsync<") || text.Contains("AddClusterTopic"))
            ? [.. tree.GetRoot().DescendantNodes().Where(IsCandidate)]
            : [];
}

/// <summary>A call of MapUnary, CallAsync or AddClusterTopic.</summary>
/// <param name="WireName">The name of the method on the wire; null for a topic, and for a name that isn't a constant.</param>
internal sealed record UntypedCall(IMethodSymbol Method, string? WireName, Location Place);
