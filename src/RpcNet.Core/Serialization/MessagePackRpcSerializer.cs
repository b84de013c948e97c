using System.Buffers;
using Nerdbank.MessagePack;
using PolyType;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Serializes with MessagePack. It works with trimming and native AOT, limits the depth, and resists hash flooding.</summary>
public sealed class MessagePackRpcSerializer : IRpcSerializer
{
    /// <summary>False with other options, which generated code doesn't know.</summary>
    private readonly bool _usesCodecs;

    /// <summary>Creates a serializer with other options, such as custom converters. Nerdbank.MessagePack then writes all messages, which is slower.</summary>
    public MessagePackRpcSerializer(MessagePackSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        Library = MessageLibrary.Extend(serializer);
    }

    private MessagePackRpcSerializer() => _usesCodecs = true;

    /// <summary>The serializer that uses the generated code of contracts. It treats a <see cref="DateTime"/> of unspecified kind as UTC.</summary>
    public static MessagePackRpcSerializer Default { get; } = new();

    /// <inheritdoc/>
    public byte CodecId => 1;

    /// <inheritdoc/>
    public string Name => "msgpack";

    /// <summary>Created on first use, since generated codecs don't need it and it's slow to load.</summary>
    private MessagePackSerializer Library { get => field ??= MessageLibrary.Extend(MessageLibrary.CreateDefault()); init; }

    /// <summary>Whether <see cref="Default"/> can write and read a type.</summary>
    internal static bool HasCodeFor<T>() =>
        MessageRegistry.Find<T>() is not null || RpcAttributedTypes.Find<T>() is not null || MessageShapes.Find<T>() is not null;

    /// <inheritdoc/>
    public void Serialize<T>(IBufferWriter<byte> writer, T value)
    {
        var codec = _usesCodecs ? MessageRegistry.Find<T>() : null;
        if (codec is null && RpcAttributedTypes.Find<T>() is { } other)
        {
            other.Serialize(writer, value);
            return;
        }

        var message = new MessageWriter(writer);
        try
        {
            if (codec is null)
            {
                Library.Serialize(writer, value, Shape<T>());
            }
            else
            {
                codec.Write(ref message, value);
                message.Flush();
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw message.Path.Explain(e, typeof(T), "writing");
        }
    }

    /// <inheritdoc/>
    public T Deserialize<T>(ref ReadOnlyMemory<byte> payload)
    {
        var codec = _usesCodecs ? MessageRegistry.Find<T>() : null;
        if (codec is null && RpcAttributedTypes.Find<T>() is { } other)
        {
            return other.Deserialize<T>(ref payload);
        }

        var message = new MessageReader(payload) { IsLimited = AllocationLimit.IsSet };
        try
        {
            var value = codec is null ? ReadByShape<T>(ref message) : codec.Read(ref message);
            payload = message.Rest;
            return value;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A converter or constructor can throw any exception for invalid input.
            throw message.Path.Explain(e, typeof(T), "reading");
        }
    }

    /// <inheritdoc/>
    public void WriteArgumentCount(IBufferWriter<byte> writer, int count)
    {
        var pack = new MessagePackWriter(writer);
        pack.WriteArrayHeader(count);
        pack.Flush();
    }

    /// <inheritdoc/>
    public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new MessagePackReader(payload);
            var count = reader.ReadArrayHeader();
            payload = payload[(int)reader.Consumed..];
            return count;
        }
        catch (Exception e) when (e is MessagePackSerializationException or EndOfStreamException or OverflowException)
        {
            throw new RpcSerializationException($"The payload isn't a valid list of arguments: {e.Message}", e);
        }
    }

    private T ReadByShape<T>(ref MessageReader message)
    {
        var reader = new MessagePackReader(message.Rest);
        var value = Library.Deserialize(ref reader, Shape<T>());
        message.Advance((int)reader.Consumed);
        return value!;
    }

    /// <summary>With PerfOverSchemaStability, members travel by their position in PolyType's shape, so deployed peers need that one.</summary>
    private ITypeShape<T> Shape<T>() =>
        (Library.PerfOverSchemaStability ? RpcShapes.Find<T>() : MessageShapes.Find<T>()) ?? throw MessageShapes.Missing(typeof(T));
}
