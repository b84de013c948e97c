using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the members and cases that MessagePack-CSharp serializes.</summary>
internal static class AttributedParser
{
    private const string Library = "MessagePack";

    public static void Parse(TypeTable types, MessageType type)
    {
        var symbol = (INamedTypeSymbol)type.Symbol;
        type.Converter = FormatterOf(symbol);
        if (type.Converter is not null)
        {
            return;
        }

        foreach (var union in MessageAttributes.All(symbol, Library, "Union"))
        {
            if (union.Argument(1) is ITypeSymbol derived)
            {
                type.Cases.Add(new MessageCase(types.Get(derived), derived.Name, union.Argument(0) as int?));
            }
        }

        DerivedTypes.ParseFallback(types, type);
        if (symbol.IsAbstract)
        {
            type.UnsupportedReason ??= type.Cases.Count == 0 ? $"'{type.Name}' is abstract and has no [Union] that names its derived types" : null;
            return;
        }

        var allowsPrivate = MessageAttributes.Find(symbol, Library, "MessagePackObject").Named("AllowPrivate") is true;
        foreach (var candidate in Storage.Members(symbol).Where(m => IsOpen(m) && !IsIgnored(m)))
        {
            var key = MessageAttributes.Find(candidate, Library, "Key").Argument(0);
            var isSet = candidate is IPropertySymbol property ? IsOpen(Storage.Setter(property)) : !((IFieldSymbol)candidate).IsReadOnly;
            if (isSet || symbol.InstanceConstructors.Where(IsOpen).SelectMany(static c => c.Parameters)
                .Any(p => key is int index ? p.Ordinal == index : p.Name.Equals(key as string ?? candidate.Name, StringComparison.OrdinalIgnoreCase)))
            {
                var held = Storage.TypeOf(candidate);
                var model = FormatterOf(candidate) is { } formatter ? TypeTable.Converted(held, formatter) : types.Get(held);
                var member = new MessageMember(candidate, key as string ?? candidate.Name, model) { Key = key as int? };
                member.Fields.AddRange((candidate as IFieldSymbol ?? Storage.Exposed((IPropertySymbol)candidate)) is { } field ? [field] : []);
                type.Members.Add(member);
                if (MessageAttributes.HiddenBy(candidate) is { } attribute && key is null && MessageAttributes.Policy(candidate) is null)
                {
                    type.Losses.Add(new(Rules.HiddenMember, candidate, $"[{attribute}], but is sent")
                    {
                        Proof = _ => !Views.IsShownByOthers(types, type, member, static m => MessageAttributes.HiddenBy(m.Symbol) is not null),
                    });
                }
            }
        }

        StateCheck.Attributed(type);

        bool IsOpen(ISymbol? member) => member is not null && (allowsPrivate || member.DeclaredAccessibility == Accessibility.Public);
    }

    private static bool IsIgnored(ISymbol member) =>
        (MessageAttributes.Find(member, Library, "IgnoreMember") ?? MessageAttributes.Find(member, MessageAttributes.DataContracts, "IgnoreDataMember")) is not null;

    private static INamedTypeSymbol? FormatterOf(ISymbol symbol) => MessageAttributes.Find(symbol, Library, "MessagePackFormatter").Argument(0) as INamedTypeSymbol;
}
