using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>How a message of Google.Protobuf is written. Its reader takes both forms.</summary>
internal enum ProtobufForm
{
    None,

    /// <summary>As a map of its members.</summary>
    Members,
    Bytes,
}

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
    public static List<ITypeSymbol> Reach(ITypeSymbol message, Func<IPropertySymbol, bool> follow)
    {
        List<ITypeSymbol> all = [message];
        var seen = new HashSet<ISymbol>(all, SymbolEqualityComparer.Default);
        for (var i = 0; i < all.Count; i++)
        {
            all.AddRange(Fields(all[i]).Where(follow).Select(ValueOf).Where(seen.Add).Where(IsMessage));
        }

        return all;
    }

    /// <summary>A message is a map of its members unless that would lose something. Otherwise it's protobuf's bytes.</summary>
    public static void Parse(TypeTable types, MessageType type, Func<ITypeSymbol, bool> isConverted)
    {
        type.Kind = MessageKind.Object;
        if (!Reach(type.Symbol, IsPlain).Any(m => IsExtendable(m) || HasOneof(m) || Fields(m).Where(IsPlain).Any(NeedsBytes)))
        {
            type.Protobuf = ProtobufForm.Members;
            new ObjectParser(types, type).Parse();
            return;
        }

        var symbol = (INamedTypeSymbol)type.Symbol;
        type.Protobuf = ProtobufForm.Bytes;
        type.ExceedsShape = true;
        type.Constructor = symbol.InstanceConstructors.FirstOrDefault(static c => c.Parameters.IsEmpty);
        type.Losses.AddRange(Reach(symbol, static _ => true).SelectMany(LossesOf));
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

        bool IsPlain(IPropertySymbol field) => !isConverted(field.Type) && (field.Type.Name == "MapField" || !isConverted(ValueOf(field)));
    }

    private static bool IsExtendable(ITypeSymbol message) => message.AllInterfaces.Any(static i => i.Name == "IExtendableMessage");

    private static bool HasOneof(ITypeSymbol message) =>
        message.GetTypeMembers().Any(static t => t.Name.EndsWith("OneofCase", StringComparison.Ordinal));

    private static bool NeedsBytes(IPropertySymbol field) =>
        Symbols.Is(ValueOf(field), Library, "ByteString")
        || (field.Type.IsValueType && field.ContainingType.GetMembers("Has" + field.Name).Any(static m => NumberOf(m) is null)
            && field.ContainingType.GetMembers("Clear" + field.Name).Any());

    /// <summary>A partial class can add state that protobuf doesn't know.</summary>
    private static IEnumerable<MessageLoss> LossesOf(ITypeSymbol message) => Storage.Fields(message)
        .Where(static f => f.Name.Last() != '_' && f.Name != "_unknownFields" && !f.Name.StartsWith("_hasBits", StringComparison.Ordinal))
        .Select(Storage.Declaration)
        .Where(static m => !MessageAttributes.IsLeftOut(m))
        .Select(static m => MessageLoss.OfMember(m, m.Name == "_extensions"
            ? "extensions arrive as unknown fields. To read them, parse the message again with an ExtensionRegistry"
            : "the message travels as protobuf. Add a field to its .proto file, or [IgnoreDataMember] to leave the member out"));
}
