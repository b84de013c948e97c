using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>How the values of a type travel.</summary>
internal enum MessageKind
{
    /// <summary>A type of .NET with a fixed format, such as a number, a string, a date or bytes.</summary>
    Scalar,

    /// <summary>As its number, whose type is the element.</summary>
    Enum,

    /// <summary>As nil or the element.</summary>
    Nullable,

    /// <summary>As an array of elements, nested once for each further dimension.</summary>
    List,

    /// <summary>As a map from keys to elements.</summary>
    Dictionary,

    /// <summary>As a map of its members, or as an array if they have keys. Includes tuples.</summary>
    Object,

    /// <summary>As the element, to which a marshaler converts it.</summary>
    Surrogate,

    /// <summary>As the application's converter writes it.</summary>
    Converted,

    /// <summary>As the text that System.Text.Json writes. The model doesn't know its parts.</summary>
    Json,

    /// <summary>As MessagePack-CSharp writes its members and cases.</summary>
    Attributed,

    /// <summary>As Nerdbank.MessagePack writes it, if PolyType has a shape for it. The model doesn't know its parts.</summary>
    Opaque,
}

/// <summary>A derived type that its base type names. It travels with its tag, or with its name if it has no tag.</summary>
internal sealed record MessageCase(MessageType Type, string Name, int? Tag);

/// <summary>A type that a contract can reach.</summary>
internal sealed class MessageType(ITypeSymbol symbol, string name)
{
    public ITypeSymbol Symbol => symbol;

    /// <summary>The full name, without nullable annotations and names of tuple elements.</summary>
    public string Name => name;

    public MessageKind Kind { get; set; } = MessageKind.Opaque;

    public MessageType? Element { get; set; }

    public MessageType? Key { get; set; }

    public CollectionForm? Collection { get; set; }

    /// <summary>The JsonSerializerContext of a type that travels as JSON; null if it has none.</summary>
    public INamedTypeSymbol? JsonContext { get; set; }

    public bool IsProtobuf { get; set; }

    /// <summary>Whether it's object or dynamic, so that only some values travel.</summary>
    public bool IsUntyped => Kind == MessageKind.Scalar && symbol.SpecialType == SpecialType.System_Object;

    /// <summary>The converter or marshaler.</summary>
    public INamedTypeSymbol? Converter { get; set; }

    /// <summary>The members that travel, in their order on the wire.</summary>
    public List<MessageMember> Members { get; } = [];

    /// <summary>Null if the receiver creates an object without a constructor.</summary>
    public IMethodSymbol? Constructor { get; set; }

    /// <summary>Whether the default value of a struct is made without its constructor, which may refuse or change it.</summary>
    public bool AcceptsDefault { get; set; }

    public bool IsTuple { get; set; }

    /// <summary>With cases, a value travels as [tag, value], where the tag is nil for the type itself.</summary>
    public List<MessageCase> Cases { get; } = [];

    /// <summary>Whether a case has its tag in the member "$type" instead, and the type itself has no tag.</summary>
    public bool HasInlineTags { get; set; }

    /// <summary>The case, or the type itself, as which a value with an unknown tag is read; null if the call fails.</summary>
    public MessageType? Fallback { get; set; }

    /// <summary>Why no value of the type can travel; null if values can.</summary>
    public string? UnsupportedReason { get; set; }

    /// <summary>Whether the type uses a feature for which PolyType must generate a shape.</summary>
    public bool NeedsShape { get; set; }

    /// <summary>Whether PolyType's shape of this type would lose something that the model keeps.</summary>
    public bool ExceedsShape { get; set; }

    public List<MessageLoss> Losses { get; } = [];

    /// <summary>The types directly within this one.</summary>
    public IEnumerable<MessageType> Parts =>
        new[] { Key, Element }.OfType<MessageType>()
            .Concat(Members.SelectMany(static m => new[] { m.Type, m.ReadType }))
            .Concat(Cases.Select(static c => c.Type));

    /// <summary>Returns the given types and all that <paramref name="next"/> leads to, each once.</summary>
    public static List<MessageType> Reach(IEnumerable<MessageType> start, Func<MessageType, IEnumerable<MessageType>> next)
    {
        var seen = new HashSet<MessageType>();
        var all = start.Where(seen.Add).ToList();
        for (var i = 0; i < all.Count; i++)
        {
            all.AddRange(next(all[i]).Where(seen.Add));
        }

        return all;
    }
}
