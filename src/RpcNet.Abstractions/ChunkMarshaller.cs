using System.Buffers;
using Nerdbank.MessagePack;

namespace RpcNet;

/// <summary>Writes a chunk as MessagePack's <c>bin</c> with any serializer, and reads it into pooled memory.</summary>
internal sealed class ChunkMarshaller : RpcMarshaller<RpcStreamChunk>
{
    public const int MaxHeaderBytes = 5;

    public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in RpcStreamChunk value)
    {
        var pack = new MessagePackWriter(writer);
        pack.Write(value.Bytes.Span);
        pack.Flush();
    }

    public override RpcStreamChunk Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        if (MessagePackPrimitives.TryReadBinHeader(payload.Span, out var length, out var header) != MessagePackPrimitives.DecodeResult.Success
            || length != payload.Length - header)
        {
            throw new RpcSerializationException("An item isn't binary data, but the contract declares a Stream.");
        }

        var rented = BufferPool.Rent((int)length);
        payload[header..].CopyTo(rented);
        return new RpcStreamChunk(rented.AsMemory(0, (int)length), rented);
    }

    public override bool Describe(IRpcPayloadVisitor visitor)
    {
        visitor.Value<byte[]>(isNotNull: true);
        return true;
    }
}
