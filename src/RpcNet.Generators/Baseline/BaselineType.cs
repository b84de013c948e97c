using RpcNet.Generators.Messages;

namespace RpcNet.Generators.Baseline;

/// <summary>Types of different kinds can't take all of each other's values. The file has these names.</summary>
internal enum WireKind
{
    Scalar,
    Enum,
    List,
    Set,
    Bag,

    /// <summary>An array of several dimensions.</summary>
    Grid,
    Dictionary,

    /// <summary>A map of members by their names.</summary>
    Object,

    /// <summary>An array of members by their numbers.</summary>
    Keyed,
    Abstract,
    Error,
    Converted,

    /// <summary>A type whose parts the model doesn't know.</summary>
    Opaque,
}

/// <summary>What a type looks like on the wire.</summary>
internal sealed record BaselineType(WireKind Kind)
{
    /// <summary>The format of a type whose derived types have their tag among their members.</summary>
    public const string InlineTags = "inline tags";

    /// <summary>What else decides the bytes: a converter, an enum's underlying type, a grid's rank, an error's status, an opaque type's name.</summary>
    public string? Format { get; init; }

    /// <summary>Whether MessagePack-CSharp writes the type and all within it.</summary>
    public bool IsAttributed { get; init; }

    public BaselineValue? Key { get; init; }

    /// <summary>A collection's element, or what a marshaler converts to.</summary>
    public BaselineValue? Element { get; init; }

    public IReadOnlyList<BaselineValue> Members { get; init; } = [];

    public IReadOnlyList<BaselineValue> Cases { get; init; } = [];

    /// <summary>The type as which a receiver reads a derived type that it doesn't know; null if it refuses the value.</summary>
    public BaselineValue? Fallback { get; init; }

    /// <summary>One name for all scalars that hold the same values in the same bytes; null if the type isn't a scalar.</summary>
    public static string? ScalarFormat(string name) => name switch
    {
        "System.Memory<byte>" or "System.ReadOnlyMemory<byte>" => "byte[]",
        "System.Text.Json.JsonElement" or "System.Text.Json.JsonDocument" or "System.Text.Json.Nodes.JsonNode" => "JSON",
        _ => name == "System.IO.Stream" || FrameworkTypes.IsScalar(name) ? name : null,
    };
}
