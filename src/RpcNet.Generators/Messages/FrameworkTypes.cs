using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>What the model knows about the types of .NET, whose private state a compiler can't see.</summary>
internal static class FrameworkTypes
{
    private static readonly HashSet<string> Plain =
    [
        "bool", "byte", "sbyte", "short", "ushort", "int", "uint", "long", "ulong", "float", "double", "decimal", "char", "string", "byte[]",
        "System.Half", "System.Int128", "System.UInt128", "System.DateTime", "System.DateTimeOffset", "System.TimeSpan", "System.DateOnly",
        "System.TimeOnly", "System.Guid", "System.Text.Rune", "System.Numerics.BigInteger", "System.Uri", "System.Version", "System.Memory<byte>",
        "System.ReadOnlyMemory<byte>",
    ];

    private static readonly HashSet<string> OfLibrary =
    [
        "System.Globalization.CultureInfo", "System.Text.Encoding", "System.Drawing.Point", "System.Drawing.Color",
        "Nerdbank.MessagePack.RawMessagePack", "Nerdbank.MessagePack.MessagePackValue", "Nerdbank.MessagePack.Extension",
        "Nerdbank.MessagePack.UnusedDataPacket",
    ];

    private static readonly HashSet<string> Transparent =
    [
        "Object", "ValueType", "EventArgs", "MarshalByRefObject", "KeyValuePair", "ValueTuple", "Index", "Range", "Complex", "Vector2", "Vector3",
        "Vector4", "Quaternion", "Plane", "Matrix3x2", "Matrix4x4", "Size", "SizeF", "PointF", "Rectangle", "RectangleF", "IPNetwork", "EndPoint",
        "DnsEndPoint",
    ];

    public static bool Contains(ITypeSymbol type) =>
        type.SpecialType != SpecialType.None
        || type.ContainingAssembly?.Name is not { } assembly
        || assembly is "System" or "netstandard" or "mscorlib" || assembly.StartsWith("System.", StringComparison.Ordinal);

    public static bool IsScalar(string name) => IsPlain(name) || OfLibrary.Contains(name) || IsJson(name) || IsText(name);

    /// <summary>Whether the type is a scalar that RpcNet writes without a converter of Nerdbank.MessagePack.</summary>
    public static bool IsPlain(string name) => Plain.Contains(name);

    public static bool IsJson(string name) => name is "System.Text.Json.JsonElement" or "System.Text.Json.JsonDocument"
        or "System.Text.Json.Nodes.JsonNode" or "System.Text.Json.Nodes.JsonObject" or "System.Text.Json.Nodes.JsonArray" or "System.Text.Json.Nodes.JsonValue";

    /// <summary>Whether the type travels as the string that its Parse method reads.</summary>
    public static bool IsText(string name) => name is "System.Net.IPAddress" or "System.Net.IPEndPoint" or "System.Net.NetworkInformation.PhysicalAddress";

    /// <summary>Whether the public members of a type of .NET are all its state.</summary>
    public static bool IsTransparent(INamedTypeSymbol type) => Transparent.Contains(type.Name);

    public static bool IsTuple(INamedTypeSymbol type) => type is { Name: "ValueTuple" or "Tuple", Arity: > 0 } && Contains(type);

    /// <summary>Why no value of the type can travel; null if values can.</summary>
    public static string? UnsupportedReason(ITypeSymbol type) => type switch
    {
        { TypeKind: TypeKind.Delegate } => "it's a delegate",
        { TypeKind: TypeKind.Pointer or TypeKind.FunctionPointer } => "it's a pointer",
        { IsRefLikeType: true } => "it's a ref struct",
        _ when Symbols.IsAsyncEnumerable(type) || Symbols.Is(type, "System.IO", "Stream") => "a stream must be a parameter or the result",
        { Name: "Task" or "ValueTask" or "CancellationToken" } when Contains(type) => "it has no meaning in another process",
        _ when Storage.Hierarchy(type).Any(static t => Symbols.Is(t, "System", "Exception")) =>
            "the receiver can't recreate an exception; send its message, or declare it as an error of the contract",
        _ => null,
    };
}
