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

    public static IEnumerable<Payload> Payloads(Compilation compilation, CancellationToken cancellationToken) => compilation.SyntaxTrees.SelectMany(tree =>
        Candidates.GetValue(tree, Find) is { Length: > 0 } calls && compilation.GetSemanticModel(tree) is var semantics
            ? calls.SelectMany(call => Payloads(call, semantics, cancellationToken))
            : []);

    /// <summary>A call whose handler uses generated code has only candidates while the generator runs.</summary>
    private static IEnumerable<Payload> Payloads(SyntaxNode call, SemanticModel semantics, CancellationToken cancellationToken) =>
        semantics.GetSymbolInfo(call, cancellationToken) is var found
        && (found.Symbol ?? found.CandidateSymbols.FirstOrDefault()) is IMethodSymbol { ContainingAssembly.Name: "RpcNet.Core" or "RpcNet.Hosting" } method
        && method.Parameters.Any(static p => p.Type.SpecialType == SpecialType.System_String)
            ? method.TypeArguments.Where(new TypeTable(semantics.Compilation).CanName).Select(t => new Payload(t, method.Name, call.GetLocation()) { IsStrict = false })
            : [];

    private static SyntaxNode[] Find(SyntaxTree tree) =>
        tree.GetText().ToString() is var text && (text.Contains("MapUnary") || text.Contains("CallAsync<") || text.Contains("AddClusterTopic"))
            ? [.. tree.GetRoot().DescendantNodes().Where(IsCandidate)]
            : [];
}
