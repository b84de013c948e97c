using System.Buffers;
using RpcNet.Framing;

namespace RpcNet.Grpc.Methods;

/// <summary>Names the format of gRPC methods on the wire, so that their payloads never reach a C# contract. Their marshallers do the work.</summary>
internal sealed class GrpcCodec : IRpcSerializer
{
    public static GrpcCodec Instance { get; } = new();

    public byte CodecId => Codecs.Grpc;

    public string Name => "grpc";

    public void Serialize<T>(IBufferWriter<byte> writer, T value) => throw CreateUnsupported();

    public T Deserialize<T>(ref ReadOnlyMemory<byte> payload) => throw CreateUnsupported();

    public void WriteArgumentCount(IBufferWriter<byte> writer, int count) => throw CreateUnsupported();

    public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload) => throw CreateUnsupported();

    private static RpcSerializationException CreateUnsupported() => new("Only the marshallers of a gRPC method can convert its messages.");
}
