using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Reports what the model says can't travel, or doesn't arrive as it was sent. Safe for concurrent use.</summary>
internal sealed class MessageCheck(Compilation compilation, MessageModel model)
{
    private readonly DerivedTypeCheck _derived = new(model.Types.Compilation);
    private readonly GeneratedTypes _generated = new(compilation);
    private readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal);
    private readonly bool _hasMessagePack = Symbols.HasMessagePackCSharp(compilation);

    public MessageModel Model => model;

    public void Check(Payload payload, Action<Diagnostic> report)
    {
        if (model.Find(payload.Type.ToDisplayString(Symbols.Readable)) is not { } root)
        {
            return;
        }

        var parts = new List<Part> { new(root, Member: null, payload.IsStrict, MessageAttributes.HoldsOnlyMessagePackCSharp(root.Symbol)) };
        var seen = new HashSet<Part>(parts);
        for (var i = 0; i < parts.Count; i++)
        {
            CheckPart(parts[i], payload, report);

            // A type that can't travel is checked for each member, so that each gets its diagnostic.
            parts.AddRange(Next(parts[i]).Where(p => p.Type is not { Kind: MessageKind.Scalar, Losses.Count: 0, ExceedsShape: false } && seen.Add(p.Type.Parts.Any() && !NeedsConverter(p.Type) ? p with { Member = null } : p)));
        }
    }

    private static bool NeedsConverter(MessageType type) => type.Losses.Any(static l => l.Rule.Id == Rules.NeedsConverter.Id);

    private static IEnumerable<Part> Next(Part part)
    {
        // A converter would replace the parts, but not the application's types in a wrapper.
        var type = part.Type;
        if (NeedsConverter(type) && type is { Kind: MessageKind.Object, Symbol: INamedTypeSymbol { IsValueType: true, Arity: 0 } })
        {
            return [];
        }

        var inner = part with { IsCase = false, InMessagePackCSharp = part.InMessagePackCSharp || type.Kind == MessageKind.Attributed };
        var isOwn = !FrameworkTypes.Contains(type.Symbol);
        return new[] { type.Key, type.Element }.OfType<MessageType>().Select(t => inner with { Type = t, IsStrict = part.IsStrict && !isOwn })
            .Concat(type.Members.Select(m => inner with
            {
                Type = m.Type,
                Member = isOwn ? m : part.Member,
                IsStrict = part.IsStrict && !m.ExceedsShape && CollectionForm.ItemOf(type.Symbol) is null,
            }))
            .Concat(type.Cases.Select(c => inner with { Type = c.Type, IsStrict = false, IsCase = true }));
    }

    private void CheckPart(Part part, Payload payload, Action<Diagnostic> report)
    {
        var type = part.Type;
        var subject = part.Member?.Symbol ?? type.Symbol;
        if (type.UnsupportedReason is { } reason)
        {
            Fail(MessageLoss.OfMember(subject, reason), Rules.UnserializableType, reason);
        }
        else if (type.NeedsShape)
        {
            CheckShape(part, payload, report);
        }
        else if (type.Kind == MessageKind.Attributed && !_hasMessagePack)
        {
            Fail(MessageLoss.OfMember(type.Symbol, "it needs the package RpcNet.Serialization.MessagePack"), Rules.MissingMessagePack, "");
        }
        else if (part.InMessagePackCSharp && type.Kind != MessageKind.Attributed)
        {
            if (type.Kind == MessageKind.Object ? !FrameworkTypes.Contains(type.Symbol) : type is { Kind: MessageKind.Scalar or MessageKind.Json, ExceedsShape: true })
            {
                Warn(MessageLoss.OfMember(subject, $"MessagePack-CSharp writes the message, so '{type.Name}' needs [MessagePackObject] or a formatter"));
            }
        }
        else if (_generated.IsMissed(type))
        {
            Warn(MessageLoss.OfMember(subject, $"another source generator writes members of '{type.Name}', which RpcNet's can't see. Move the type to another project"));
        }
        else
        {
            type.Losses.ForEach(l => Warn(FrameworkTypes.Contains(type.Symbol) && l.Rule.Id != Rules.NeedsConverter.Id ? l with { Symbol = subject } : l));
            if (!part.IsCase)
            {
                _derived.Check(type, payload, report);
            }

            foreach (var member in type.Members.Where(static m => MessageAttributes.Find(m.Symbol, "MessagePack", "IgnoreMember") is not null))
            {
                Fail(new(Rules.HiddenMember, member.Symbol, "[IgnoreMember], but is sent"), Rules.IgnoreMemberWithoutEffect, type.Symbol.Name);
            }

            if (LacksOrder(part))
            {
                Warn(MessageLoss.OfMember(subject, $"the receiver doesn't know how to sort '{(type.Key ?? type.Element)!.Name}'. Implement IComparable<T>, or add [UseComparer]"));
            }
        }

        void Warn(MessageLoss loss)
        {
            var place = Editable(loss.Symbol) ?? Editable(subject) ?? payload.Place;
            if (_reported.TryAdd($"{place} {loss.Symbol.OriginalDefinition} {loss.Explanation}", true))
            {
                report(Diagnostic.Create(loss.Rule, place, loss.Subject, loss.Explanation));
            }
        }

        void Fail(MessageLoss loss, DiagnosticDescriptor error, string detail)
        {
            if (part.IsStrict)
            {
                report(Diagnostic.Create(error, payload.Place, loss.Subject, payload.Method, detail));
            }
            else
            {
                Warn(loss);
            }
        }
    }

    private static bool LacksOrder(Part part) =>
        part.Type.Collection?.Comparison == KeyComparison.Sorted
        && !Symbols.WithoutNullable((part.Type.Key ?? part.Type.Element)!.Symbol).AllInterfaces.Any(static i => i.Name == "IComparable")
        && !(part.Member is { } member && member.Type == part.Type
            && (member.Comparer is not null || member.IsFilled || (member.Parameter is null && Bodies.Initializer(member.Symbol) is not null)));

    private void CheckShape(Part part, Payload payload, Action<Diagnostic> report)
    {
        var type = part.Type.Symbol;
        if (part.InMessagePackCSharp || model.Types.HasShape(type))
        {
            return;
        }

        if (part.Member is not null || !part.IsStrict)
        {
            if (!MessageType.Reach([model.Find(payload.Type.ToDisplayString(Symbols.Readable))!], static t => t.Parts)
                .Any(t => t.Symbol is INamedTypeSymbol holder && ShapeSource.IsShapeable(holder) && MessageType.Reach([t], static p => p.Parts).Contains(part.Type)))
            {
                var loss = MessageLoss.OfMember(part.Member?.Symbol ?? type, $"'{part.Type.Name}' travels only with a shape. Add [GenerateShapeFor<{part.Type.Name}>] to a partial class");
                report(Diagnostic.Create(loss.Rule, Editable(loss.Symbol) ?? payload.Place, loss.Subject, loss.Explanation));
            }
        }
        else if (type is INamedTypeSymbol own && !Symbols.IsGeneric(own) && Editable(own) is not null)
        {
            report(Diagnostic.Create(Rules.MissingShape, payload.Place, part.Type.Name, payload.Method));
        }
        else
        {
            report(Diagnostic.Create(Rules.MissingWitness, payload.Place, part.Type.Name, payload.Method));
        }
    }

    /// <summary>The compiler drops diagnostics in generated files.</summary>
    private Location? Editable(ISymbol symbol) =>
        MessageAttributes.Find(symbol as ITypeSymbol ?? symbol.ContainingType, "System.CodeDom.Compiler", "GeneratedCode") is null
            ? symbol.Locations.FirstOrDefault(l => l.SourceTree is { } tree && compilation.ContainsSyntaxTree(tree) && !Bodies.IsGenerated(tree))
            : null;

    /// <summary>A type at one place of a payload.</summary>
    /// <param name="Type">The type.</param>
    /// <param name="Member">The nearest member of the application that holds it.</param>
    /// <param name="IsStrict">False where release 0.2 builds without an error, so that only warnings are allowed.</param>
    /// <param name="InMessagePackCSharp">Whether MessagePack-CSharp writes what's around it.</param>
    /// <param name="IsCase">Whether it's a derived type, so that those below it have been checked with its base type.</param>
    private sealed record Part(MessageType Type, MessageMember? Member, bool IsStrict, bool InMessagePackCSharp, bool IsCase = false);
}
