using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using RpcNet.Descriptions.Internal;

namespace RpcNet.Grpc.Methods;

/// <summary>Converts messages with gRPC's marshaller. Tools call with another codec, and then a message travels as its JSON.</summary>
/// <param name="marshaller">The generated marshaller.</param>
/// <param name="message">The message's descriptor; null if it isn't protobuf.</param>
/// <param name="isRequest">Whether it's the request of a method that takes no stream.</param>
internal sealed class GrpcMarshaller<T>(Marshaller<T> marshaller, MessageDescriptor? message, bool isRequest = false) : RpcMarshaller<T>
{
    private ProtoJson Json => field ??= new ProtoJson(message ?? throw new RpcSerializationException($"{typeof(T).Name} isn't a protobuf message, so only a gRPC client can use it."));

    public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value)
    {
        try
        {
            if (serializer is GrpcCodec)
            {
                marshaller.ContextualSerializer(value, new Output(writer));
            }
            else
            {
                Json.Write(writer, (IMessage)value!);
            }
        }
        catch (Exception e) when (e is not (OutOfMemoryException or RpcSerializationException))
        {
            throw new RpcSerializationException(e.Message, e);
        }
    }

    public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        try
        {
            return serializer is GrpcCodec ? marshaller.ContextualDeserializer(new Input(payload)) : (T)Json.Read(payload);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or RpcSerializationException))
        {
            throw new RpcSerializationException(e.Message, e);
        }
    }

    public override bool Describe(IRpcPayloadVisitor visitor)
    {
        if (message is null || visitor is not ISchemaVisitor schemas)
        {
            return false;
        }

        schemas.Add(new ProtoSchemas(schemas.Definitions).Describe(message, isOptional: isRequest));
        return true;
    }

    private sealed class Output(IBufferWriter<byte> writer) : SerializationContext
    {
        public override void SetPayloadLength(int payloadLength) => writer.GetSpan(payloadLength);

        public override IBufferWriter<byte> GetBufferWriter() => writer;

        public override void Complete(byte[] payload) => writer.Write(payload);

        public override void Complete()
        {
        }
    }

    private sealed class Input(ReadOnlyMemory<byte> payload) : DeserializationContext
    {
        public override int PayloadLength => payload.Length;

        public override byte[] PayloadAsNewBuffer() => payload.ToArray();

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(payload);
    }
}
