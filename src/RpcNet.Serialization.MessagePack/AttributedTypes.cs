using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using MessagePack;

namespace RpcNet.Serialization;

/// <summary>Finds types with attributes of MessagePack-CSharp, and has the serializer that the default one uses for them.</summary>
internal static class AttributedTypes
{
    public static IRpcSerializer Serializer { get; } = Create();

    public static bool Describe(Type type) =>
        type.IsDefined(typeof(MessagePackObjectAttribute), inherit: false)
        || type.IsDefined(typeof(MessagePack.UnionAttribute), inherit: false)
        || type.IsDefined(typeof(MessagePackFormatterAttribute), inherit: false);

    /// <summary>Formatters without generated code are created at run time if possible, so that collections and enums work as well.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only types without a generated formatter get one at run time. A "
    + "trimmed application uses MessagePack's source generator, which generates them.")]
    private static MessagePackCSharpRpcSerializer Create() =>
        RuntimeFeature.IsDynamicCodeSupported ? MessagePackCSharpRpcSerializer.WithRuntimeFormatters() : MessagePackCSharpRpcSerializer.Default;
}
