using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using RpcNet.Descriptions.Internal;
using RpcNet.Serialization;

namespace RpcNet.Grpc.Methods;

/// <summary>Converts messages with gRPC's marshaller. Tools call with another codec, and then a message travels as its JSON.</summary>
/// <param name="marshaller">The generated marshaller.</param>
/// <param name="message">The message's descriptor; null if it isn't protobuf.</param>
/// <param name="isRequest">Whether it's the request of a method that takes no stream.</param>
internal sealed class GrpcMarshaller<T>(Marshaller<T> marshaller, MessageDescriptor? message, bool isRequest = false) : RpcMarshaller<T>
{
    private readonly Action<ReadOnlyMemory<byte>>? _checkCost = message is null ? null : ProtobufCosts.CreateCheck(message, ListFields);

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
            if (serializer is not GrpcCodec)
            {
                return (T)Json.Read(payload);
            }

            _checkCost?.Invoke(payload);
            return marshaller.ContextualDeserializer(new Input(payload));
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

    private static IEnumerable<(string Layout, MessageDescriptor? Message)> ListFields(MessageDescriptor type)
    {
        foreach (var field in type.Fields.InFieldNumberOrder())
        {
            var value = field;
            var layout = $"{(field.IsRepeated ? "repeated" : "optional")} {field.FieldType}";
            if (field.IsMap)
            {
                value = field.MessageType.Fields[2];
                layout = $"map {value.FieldType} {field.MessageType.Fields[1].FieldType}";
            }
            else if (field.RealContainingOneof is not null)
            {
                layout = $"oneof {field.FieldType}";
            }

            var inner = value.FieldType is FieldType.Message or FieldType.Group ? value.MessageType : null;
            yield return (FormattableString.Invariant($"{field.FieldNumber} {layout.ToLowerInvariant()}"), inner);
        }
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

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => ProtobufCosts.Meter(payload);
    }
}
