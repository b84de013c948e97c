using System.Buffers;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Serializes with MessagePack. It works with trimming and native AOT, limits the depth, and resists hash flooding.</summary>
public sealed class MessagePackRpcSerializer : IRpcSerializer
{
    /// <summary>False with other options, which generated code doesn't know.</summary>
    private readonly bool _usesCodecs;
    private readonly bool _isLenient;
    private ShapeSerializer? _shapes;

    /// <summary>Creates a serializer with other options, such as custom converters. Nerdbank.MessagePack then writes all messages, which is slower.</summary>
    /// <remarks>
    /// It sends the same members as the default serializer, with one exception: under <c>PerfOverSchemaStability</c>, a type with
    /// <c>[GenerateShape]</c> loses members that have no public setter.
    /// </remarks>
    public MessagePackRpcSerializer(MessagePackSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        _shapes = ShapeSerializer.Create(serializer);
    }

    private MessagePackRpcSerializer(bool isLenient) => (_usesCodecs, _isLenient) = (true, isLenient);

    /// <summary>The serializer that uses the generated code of contracts.</summary>
    public static MessagePackRpcSerializer Default { get; } = new(isLenient: false);

    /// <inheritdoc/>
    public byte CodecId => 1;

    /// <inheritdoc/>
    public string Name => "msgpack";

    /// <summary>Like <see cref="Default"/>, but required members may be missing or null.</summary>
    internal static MessagePackRpcSerializer Lenient { get; } = new(isLenient: true);

    /// <summary>Whether <see cref="Default"/> can write and read a type.</summary>
    internal static bool HasCodeFor<T>() =>
        MessageRegistry.Find<T>() is not null || RpcAttributedTypes.Find<T>() is not null || MessageShapes.Find<T>() is not null;

    /// <inheritdoc/>
    public void Serialize<T>(IBufferWriter<byte> writer, T value)
    {
        var codec = FindCodec<T>(out var scope);
        using var entered = MessageScope.Enter(scope);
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
                Shapes(typeof(T)).Write(writer, value);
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
        var codec = FindCodec<T>(out var scope);
        using var entered = MessageScope.Enter(scope);
        if (codec is null && RpcAttributedTypes.Find<T>() is { } other)
        {
            return other.Deserialize<T>(ref payload);
        }

        var message = new MessageReader(payload) { IsLimited = AllocationLimit.IsSet, IsLenient = _isLenient };
        try
        {
            var value = codec is null ? Shapes(typeof(T)).Read<T>(ref message) : codec.Read(ref message);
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

    /// <param name="scope">The scope in which the codec must run; null for the current one.</param>
    private MessageCodec<T>? FindCodec<T>(out MessageScope? scope)
    {
        scope = null;
        return _usesCodecs ? MessageRegistry.Find<T>(out scope) ?? (ShapeSerializer.IsKept ? null : BuiltInCodecs.Find<T>()) : null;
    }

    /// <summary>Created on first use, since generated codecs don't need it and it's slow to load.</summary>
    private ShapeSerializer Shapes(Type type) => _shapes ??= ShapeSerializer.CreateDefault(_isLenient) ?? throw MessageShapes.Missing(type);
}
