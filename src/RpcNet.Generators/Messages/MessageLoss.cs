using System.Globalization;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Something that doesn't arrive as its author expects.</summary>
/// <param name="Rule">The diagnostic if the loss is sure. It takes the subject and the explanation.</param>
/// <param name="Symbol">The member or type.</param>
/// <param name="Explanation">Why, and what to do.</param>
internal sealed record MessageLoss(DiagnosticDescriptor Rule, ISymbol Symbol, string Explanation)
{
    public const string Decide = "Add [PropertyShape] to send it, or [IgnoreDataMember] to leave it out";

    public string Subject => Symbol is ITypeSymbol ? Symbol.ToDisplayString(Symbols.Readable) : $"{Symbol.ContainingType.Name}.{Storage.NameOf(Symbol)}";

    /// <summary>The arguments after the subject, for a rule that's reported at the contract's method.</summary>
    public string[]? OfMethod { get; init; }

    /// <summary>Whether the value may arrive after all, or the call fails instead of losing it.</summary>
    public bool IsSuspected { get; init; }

    /// <summary>Shows that the loss is sure; null if that needs no proof. Only the analyzer takes the time to run it.</summary>
    public Func<TypeTable, bool>? Proof { get; init; }

    /// <summary>The type for which the code fix adds [RpcJson].</summary>
    public ITypeSymbol? JsonType { get; init; }

    public bool IsError => !IsSuspected && Rule.DefaultSeverity == DiagnosticSeverity.Error;

    /// <summary>Whether the usual values arrive. JSON wouldn't keep the others either.</summary>
    public bool DependsOnValue => Rule.Id == Rules.UnknownDerivedType.Id || Rule.Id == Rules.UntypedValue.Id;

    public static MessageLoss OfMember(ISymbol member, string explanation) => new(Rules.LostMember, member, explanation);

    public static MessageLoss OfType(ITypeSymbol type, string reason) => new(Rules.NeedsConverter, type, reason);

    public MessageLoss Suspected() => this with { IsSuspected = true };

    /// <summary>The loss is sure if one of these fields of <paramref name="owner"/> holds state.</summary>
    public MessageLoss IfState(MessageType owner, List<IFieldSymbol> fields) =>
        this with { Proof = types => fields.Exists(LossProof.Of(types, owner).IsLost) };

    /// <param name="place">Where it's reported.</param>
    /// <param name="isEditable">Whether this project declares the symbol, so that the advised attributes can be added.</param>
    public Diagnostic At(Location place, bool isEditable = true)
    {
        var plain = IsSuspected
            ? Findings.Suspect(Rule, place, Subject, ExplainSuspicion())
            : Diagnostic.Create(Rule, place, [Subject, .. OfMethod ?? [Explanation]]);
        var text = Findings.TextOf(plain);
        if (Storage.IsPositional(Symbol))
        {
            text = text.Replace("[IgnoreDataMember]", "[property: IgnoreDataMember]").Replace("[PropertyShape]", "[property: PropertyShape]");
        }

        var advisesAttribute = Rule.Id == Rules.LostMember.Id || Rule.Id == Rules.HiddenMember.Id;
        if (IsError && advisesAttribute && !isEditable)
        {
            text += " " + Findings.Accept(Rule.Id);
        }

        var properties = JsonType is null ? plain.Properties : plain.Properties.Add("JsonType", JsonType.ToDisplayString(Symbols.Runtime));
        return Findings.Create(plain.Descriptor, place, properties, text);
    }

    /// <summary>Two rules have a part of their text in their format.</summary>
    private string ExplainSuspicion()
    {
        if (Rule.Id == Rules.NeedsConverter.Id)
        {
            return $"{Explanation}. {string.Format(CultureInfo.InvariantCulture, Rules.AddConverter, Subject).TrimEnd('.')}";
        }

        return Rule.Id == Rules.HiddenMember.Id ? $"it has {Explanation}. {Decide}" : Explanation;
    }
}
