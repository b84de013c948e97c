using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Writes and reads a topic's messages, with the formats of the assembly that has added the topic. Thread-safe.</summary>
internal sealed class TopicSerializer<T>
{
    /// <summary>As for a call with the default limits. A topic has no settings.</summary>
    private static readonly long MaxObjectBytes = AllocationLimit.GetMaxBytes(4 << 20);

    private readonly RpcMarshaller<T> _marshaller =
        ScopedMarshaller<T>.Wrap(RpcMarshaller.Value<T>(), MessageUses.FindScope("AddClusterTopic", method: null, typeof(T)));

    /// <summary>Returns the payload; null if it's too large.</summary>
    /// <param name="nullMember">The first member that's null although it's declared without "?", if any.</param>
    public byte[]? Write(T message, int maxBytes, out string? nullMember)
    {
        var buffer = new LimitedBuffer();
        using var limit = new SizeLimit(maxBytes);
        NullMembers.Clear();
        try
        {
            _marshaller.Write(MessagePackRpcSerializer.Default, buffer, message);
        }
        catch (RpcSerializationException) when (SizeLimit.IsPassed)
        {
            // The caller names the limit.
        }

        nullMember = NullMembers.First;
        return SizeLimit.IsPassed || buffer.WrittenSpan.Length > maxBytes ? null : buffer.WrittenSpan.ToArray();
    }

    /// <exception cref="RpcSerializationException">The payload can't be read, or its objects pass the limit.</exception>
    public T Read(ReadOnlyMemory<byte> payload)
    {
        try
        {
            using var limit = new AllocationLimit(MaxObjectBytes);
            return _marshaller.Read(MessagePackRpcSerializer.Default, payload);
        }
        catch (ExpansionException e)
        {
            throw new RpcSerializationException(
                $"The message expands to more than a topic's limit of {MaxObjectBytes} bytes of objects.", e);
        }
    }
}
