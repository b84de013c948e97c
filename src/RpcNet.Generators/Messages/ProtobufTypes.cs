using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>What the model knows about the code that protoc generates.</summary>
internal static class ProtobufTypes
{
    public const string Library = "Google.Protobuf";
    public const string ByteString = Library + ".ByteString";

    /// <summary>The properties that stand for the message's fields.</summary>
    public static IEnumerable<IPropertySymbol> Fields(ITypeSymbol message) =>
        message.GetMembers().OfType<IPropertySymbol>().Where(static p => NumberOf(p) is not null);

    public static int? NumberOf(ISymbol member) =>
        (member.ContainingType.GetMembers(member.Name + "FieldNumber").FirstOrDefault() as IFieldSymbol)?.ConstantValue as int?;

    /// <summary>Generated codecs need version 3.13 of the library, which added IBufferMessage.</summary>
    public static bool IsMessage(ITypeSymbol type) =>
        type.AllInterfaces.Any(static i => Symbols.Is(i, Library, "IMessage", 1)
            && i.ContainingNamespace.GetTypeMembers("IBufferMessage").Any())
        && type.GetMembers("Parser").Any(static m => m.IsStatic) && type.GetMembers("Descriptor").Any(static m => m.IsStatic);

    /// <summary>The type of a field's values, also if it's repeated or a map.</summary>
    public static ITypeSymbol ValueOf(IPropertySymbol field) =>
        field is { SetMethod: null, Type: INamedTypeSymbol { Arity: > 0 } collection } ? collection.TypeArguments.Last() : field.Type;

    /// <summary>Returns a message and those within it.</summary>
    public static List<ITypeSymbol> Reach(ITypeSymbol message)
    {
        List<ITypeSymbol> all = [message];
        var seen = new HashSet<ISymbol>(all, SymbolEqualityComparer.Default);
        for (var i = 0; i < all.Count; i++)
        {
            all.AddRange(Fields(all[i]).Select(ValueOf).Where(seen.Add).Where(IsMessage));
        }

        return all;
    }

    /// <summary>A message is written as protobuf. Its members are for reading the map that a JSON door makes of a request.</summary>
    public static void Parse(TypeTable types, MessageType type)
    {
        var symbol = (INamedTypeSymbol)type.Symbol;
        type.Kind = MessageKind.Object;
        type.IsProtobuf = true;
        type.ExceedsShape = true;
        type.Constructor = symbol.InstanceConstructors.FirstOrDefault(static c => c.Parameters.IsEmpty);
        type.Losses.AddRange(Reach(symbol).SelectMany(LossesOf));
        foreach (var field in Fields(symbol))
        {
            var slot = new Slot(symbol, field.Name, field.Type, IsField: false, IsDirect: true);
            type.Members.Add(new MessageMember(field, field.Name, types.Get(field.Type))
            {
                Getter = slot,
                Setter = field.SetMethod is null ? null : slot,
                IsFilled = field.SetMethod is null,
            });
        }
    }

    /// <summary>A partial class can add state that protobuf doesn't know.</summary>
    private static IEnumerable<MessageLoss> LossesOf(ITypeSymbol message) => Storage.Fields(message)
        .Where(static f => f.Name.Last() != '_' && f.Name != "_unknownFields" && !f.Name.StartsWith("_hasBits", StringComparison.Ordinal))
        .Select(Storage.Declaration)
        .Where(static m => !MessageAttributes.IsLeftOut(m))
        .Select(static m => m.Name == "_extensions"
            ? new MessageLoss(Rules.Unproven, m, "extensions arrive as unknown fields, until an ExtensionRegistry parses them")
            : MessageLoss.OfMember(
                m, "the message travels as protobuf. Add a field to its .proto file, or [IgnoreDataMember] to leave the member out"));
}
