using System.Buffers;

namespace RpcNet;

/// <summary>Serializes values. The bytes of a value must show where it ends, because several values can follow each other.</summary>
/// <remarks>
/// All members can be called concurrently. The input is untrusted, so implementations must limit its depth and resist hash flooding. A
/// deserialized value must not refer to the input buffer.
/// </remarks>
public interface IRpcSerializer
{
    /// <summary>The number of the format on the wire. 1 is MessagePack; applications can use 128 … 255.</summary>
    byte CodecId { get; }

    /// <summary>The format's name for logs, such as "msgpack".</summary>
    string Name { get; }

    /// <summary>Writes one value.</summary>
    /// <exception cref="RpcSerializationException">The type isn't supported, or the value can't be serialized.</exception>
    void Serialize<T>(IBufferWriter<byte> writer, T value);

    /// <summary>Reads one value from the beginning of <paramref name="payload"/> and advances past it.</summary>
    /// <exception cref="RpcSerializationException">The bytes aren't a value of this type, or exceed a limit.</exception>
    T Deserialize<T>(ref ReadOnlyMemory<byte> payload);

    /// <summary>Begins a list of <paramref name="count"/> arguments, which <see cref="Serialize{T}"/> writes next.</summary>
    void WriteArgumentCount(IBufferWriter<byte> writer, int count);

    /// <summary>Reads the beginning of a list of arguments and advances past it.</summary>
    /// <exception cref="RpcSerializationException">The payload doesn't begin with a list of arguments.</exception>
    int ReadArgumentCount(ref ReadOnlyMemory<byte> payload);
}

/// <summary>A value can't be serialized, or a payload can't be read.</summary>
public sealed class RpcSerializationException : Exception
{
    internal const string CyclePrefix = "The value has a cycle: ";

    /// <summary>Creates the exception.</summary>
    public RpcSerializationException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }

    /// <summary>Whether the message only names types and members of a cycle, so that a caller may see it.</summary>
    internal bool IsCycle => Message.StartsWith(CyclePrefix, StringComparison.Ordinal);

    /// <summary>The message of a call's fault, which begins with the cause.</summary>
    internal static string Explain(Exception cause, string consequence) =>
        cause.Message is [var first, .. var rest] ? $"{char.ToUpperInvariant(first)}{rest.TrimEnd('.')}. {consequence}." : consequence + ".";
}
