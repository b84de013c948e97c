using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds what's wrong with one part of a message, without the parts within it.</summary>
internal sealed class PartCheck(Compilation compilation, MessageModel model)
{
    private readonly DerivedTypeCheck _derived = new(model);
    private readonly GeneratedTypes _generated = new(compilation);
    private readonly bool _hasMessagePack = Symbols.HasMessagePackCSharp(compilation);
    private readonly Dictionary<MessageType, List<MessageLoss>> _doubts = [];
    private readonly Dictionary<MessageType, List<MessageLoss>> _judged = [];

    public IEnumerable<MessageLoss> Check(MessagePart part, Payload payload)
    {
        var type = part.Type;
        var subject = part.Member?.Symbol ?? type.Symbol;
        if (type.UnsupportedReason is { } reason)
        {
            return [Fail(MessageLoss.OfMember(subject, reason).Suspected(), Rules.UnserializableType, reason)];
        }

        if (type.NeedsShape)
        {
            return CheckShape(part, payload);
        }

        if (type.Kind == MessageKind.Attributed && !_hasMessagePack)
        {
            return [Fail(
                MessageLoss.OfMember(type.Symbol, "it needs the package RpcNet.Serialization.MessagePack").Suspected(),
                Rules.MissingMessagePack,
                "")];
        }

        if (part.InMessagePackCSharp && type.Kind != MessageKind.Attributed)
        {
            var lacksFormat = type.Kind == MessageKind.Object
                ? !FrameworkTypes.Contains(type.Symbol)
                : type is { Kind: MessageKind.Scalar or MessageKind.Json, ExceedsShape: true };
            return Warn(lacksFormat, $"MessagePack-CSharp writes the message, so '{type.Name}' needs [MessagePackObject] or a formatter");
        }

        if (_generated.IsMissed(type))
        {
            var hasJson = JsonTypes.HasConverter(type.Symbol);
            var missed = $"another source generator writes members of '{type.Name}', which RpcNet's can't see. Move the type to another project"
                + (hasJson ? $", or add [assembly: RpcJson(typeof({type.Name}))]" : "");
            return [MessageLoss.OfMember(subject, missed) with { JsonType = hasJson ? type.Symbol : null }];
        }

        var sorted = (type.Key ?? type.Element)?.Name;
        return
        [
            .. Judge(part).Select(
                l => FrameworkTypes.Contains(type.Symbol) && l.Rule.Id != Rules.NeedsConverter.Id ? l with { Symbol = subject } : l),
            .. Doubts(type),
            .. part.IsCase ? [] : _derived.Check(type, payload),
            .. type.Members.Where(m => MessageAttributes.Find(m.Symbol, "MessagePack", "IgnoreMember") is not null
                    && (part.IsStrict || MessageAttributes.Policy(m.Symbol) is null))
                .Select(m => Fail(
                    new(Rules.HiddenMember, m.Symbol, "[IgnoreMember], but is sent"), Rules.IgnoreMemberWithoutEffect, type.Symbol.Name)),
            .. Warn(LacksOrder(part), $"the receiver doesn't know how to sort '{sorted}'. Implement IComparable<T>, or add [UseComparer]"),
        ];

        MessageLoss[] Warn(bool applies, string explanation) => applies ? [MessageLoss.OfMember(subject, explanation).Suspected()] : [];

        MessageLoss Fail(MessageLoss loss, DiagnosticDescriptor error, string detail) =>
            part.IsStrict ? loss with { Rule = error, OfMethod = [payload.Method, detail], IsSuspected = false } : loss;
    }

    /// <summary>A tool would overwrite a change to a file that it generates.</summary>
    public Location? Editable(ISymbol? symbol) =>
        MessageAttributes.Find(symbol as ITypeSymbol ?? symbol?.ContainingType, "System.CodeDom.Compiler", "GeneratedCode") is null
            ? symbol?.Locations.FirstOrDefault(
                l => l.SourceTree is { } tree && compilation.ContainsSyntaxTree(tree) && !Bodies.IsGenerated(tree))
            : null;

    private static bool LacksOrder(MessagePart part) =>
        part.Type.Collection?.Comparison == KeyComparison.Sorted
        && !Symbols.WithoutNullable((part.Type.Key ?? part.Type.Element)!.Symbol).AllInterfaces.Any(static i => i.Name == "IComparable")
        && !(part.Member is { } member && member.Type == part.Type
            && (member.Comparer is not null || member.IsFilled
                || (member.Parameter is null && Bodies.Initializer(member.Symbol) is not null)));

    /// <summary>Whether PolyType's shape restores nothing of the value, as for Decimal64.</summary>
    private static bool HasEmptyShape(ITypeSymbol type) => type.IsUnion || (type is INamedTypeSymbol { IsValueType: true } named
        && Storage.Members(named).All(static m => m.DeclaredAccessibility != Accessibility.Public));

    /// <summary>Returns the type's losses after their proofs.</summary>
    private List<MessageLoss> Judge(MessagePart part)
    {
        // A type without a format may still travel by its shape. In a package's type, it may be a member that the application leaves null.
        var type = part.Type;
        if (type.Kind == MessageKind.Opaque && MayBeHarmless())
        {
            return type.Losses.ConvertAll(static l => l.Suspected());
        }

        if (!_judged.TryGetValue(type, out var losses))
        {
            losses = type.Losses.ConvertAll(l => l.Proof?.Invoke(model.Types) == false ? l.Suspected() : l);
            _judged[type] = losses;
        }

        return losses;

        bool MayBeHarmless() => model.Types.HasShape(type.Symbol)
            ? !HasEmptyShape(type.Symbol)
            : part.Member is { } member && model.Types.IsOfPackage(member.Symbol.ContainingType);
    }

    /// <summary>State that's known to be lost would be reported a second time, with the code that uses it.</summary>
    private List<MessageLoss> Doubts(MessageType type)
    {
        if (TestedTypes.Contains(type) || type.Losses.Any(static l => l.Rule.Id != Rules.HiddenMember.Id))
        {
            return [];
        }

        if (!_doubts.TryGetValue(type, out var doubts))
        {
            doubts = type.Collection is not null ? [.. CollectionProof.Doubts(model.Types, type)]
                : type.Kind == MessageKind.Object ? [.. new StorageProof(model.Types, type).Doubts()]
                : [];
            _doubts[type] = doubts;
        }

        return doubts;
    }

    private MessageLoss[] CheckShape(MessagePart part, Payload payload)
    {
        var type = part.Type.Symbol;
        if (part.InMessagePackCSharp || model.Types.HasShape(type))
        {
            return [];
        }

        var loss = MessageLoss.OfMember(
            part.Member?.Symbol ?? type,
                $"'{part.Type.Name}' travels only with a shape. Add [GenerateShapeFor<{part.Type.Name}>] to a partial class");
        if (part is { Member: null, IsStrict: true })
        {
            var isOwn = type is INamedTypeSymbol own && !Symbols.IsGeneric(own) && Editable(own) is not null;
            return [loss with { Rule = isOwn ? Rules.MissingShape : Rules.MissingWitness, OfMethod = [payload.Method] }];
        }

        var holders = MessageType.Reach([model.Find(payload.Type.ToDisplayString(Symbols.Readable))!], static t => t.Parts)
            .Where(static t => t.Symbol is INamedTypeSymbol holder && ShapeSource.IsShapeable(holder));
        return MessageType.Reach(holders, static t => t.Parts).Contains(part.Type) ? [] : [loss.Suspected()];
    }
}
