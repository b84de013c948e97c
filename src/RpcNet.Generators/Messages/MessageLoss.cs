using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Something that doesn't arrive as its author expects.</summary>
/// <param name="Rule">The diagnostic, which takes the subject and the explanation.</param>
/// <param name="Symbol">The member or type.</param>
/// <param name="Explanation">Why, and what to do.</param>
internal sealed record MessageLoss(DiagnosticDescriptor Rule, ISymbol Symbol, string Explanation)
{
    public const string Decide = "Add [PropertyShape] to send it, or [IgnoreDataMember] to leave it out";

    public string Subject => Symbol is ITypeSymbol ? Symbol.ToDisplayString(Symbols.Readable) : $"{Symbol.ContainingType.Name}.{Storage.NameOf(Symbol)}";

    /// <summary>The arguments after the subject, for a rule that's reported at the contract's method.</summary>
    public string[]? OfMethod { get; init; }

    /// <summary>Whether the usual values arrive. JSON wouldn't keep the others either.</summary>
    public bool DependsOnValue => Rule.Id == Rules.UnknownDerivedType.Id || Rule.Id == Rules.UntypedValue.Id;

    public Diagnostic At(Location place) => Diagnostic.Create(Rule, place, [Subject, .. OfMethod ?? [Explanation]]);

    public static MessageLoss OfMember(ISymbol member, string explanation) => new(Rules.LostMember, member, explanation);

    public static MessageLoss OfType(ITypeSymbol type, string reason) => new(Rules.NeedsConverter, type, reason);
}
