using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>
/// The keywords that say how MessagePack differs from JSON. design/wire-protocol.md defines them. Without one, a JSON value is the
/// MessagePack value of the same kind.
/// </summary>
internal static class Keywords
{
    /// <summary>The name of a <see cref="ScalarForm"/>, <see cref="Arguments"/> or <see cref="Raw"/>.</summary>
    public const string Type = "x-msgpack";

    /// <summary>The property's place in an array, for objects that are arrays.</summary>
    public const string Key = "x-msgpack-key";

    /// <summary>The numbers of an enum's names.</summary>
    public const string Enum = "x-msgpack-enum";

    /// <summary>What stands before the value of a derived type.</summary>
    public const string Tag = "x-msgpack-tag";

    /// <summary>The MessagePack that stands for an argument that is left out, in base64.</summary>
    public const string Default = "x-msgpack-default";

    /// <summary>On the arguments: true if each optional one has a <see cref="Default"/>.</summary>
    public const string HasDefaults = "x-msgpack-defaults";

    /// <summary>On the items of a stream: true if they're the parts of a Stream, which begins with an empty one.</summary>
    public const string Chunks = "x-msgpack-chunks";

    /// <summary>Another name that people can write for a property.</summary>
    public const string Alias = "x-alias";

    /// <summary>Values for examples. If there's none, examples leave the property out.</summary>
    public const string Examples = "examples";

    /// <summary>The arguments of a call: one is the value itself, several are an array.</summary>
    public const string Arguments = "arguments";

    /// <summary>The payload is the bytes themselves.</summary>
    public const string Raw = "raw";

    /// <summary>The JSON property with the name of a derived type.</summary>
    public const string Discriminator = UnionForm.DefaultDiscriminator;

    public const string Definitions = "$defs";

    public const string Reference = "$ref";

    public const string ReferencePrefix = "#/$defs/";

    /// <summary>The wire type of a member that holds JSON, whose numbers keep their digits.</summary>
    public const string Json = "json";

    /// <summary>The wire type of a value that's declared as object, or has [RpcJson].</summary>
    public const string Untyped = "untyped";

    /// <summary>The layout of a property's field, for objects that can also be the bytes of a protobuf message.</summary>
    public const string Protobuf = "x-protobuf";
}
