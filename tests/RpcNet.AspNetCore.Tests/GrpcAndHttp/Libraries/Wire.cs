using System.Buffers;
using Nerdbank.MessagePack;
using RpcNet.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

/// <summary>Sends values with the generated code, and with the library.</summary>
internal static class Wire
{
    private static readonly IRpcSerializer[] Serializers =
        [MessagePackRpcSerializer.Default, new MessagePackRpcSerializer(new MessagePackSerializer())];

    public static byte[] Write<T>(T value, IRpcSerializer? serializer = null)
    {
        var buffer = new ArrayBufferWriter<byte>();
        (serializer ?? Serializers[0]).Serialize(buffer, value);
        return buffer.WrittenSpan.ToArray();
    }

    public static T Read<T>(byte[] bytes) => RpcMarshaller.Value<T>().Read(Serializers[0], bytes);

    public static IEnumerable<T> Copies<T>(T value) =>
        Serializers.SelectMany(writer => Serializers.Select(reader => RpcMarshaller.Value<T>().Read(reader, Write(value, writer))));

    public static void AssertArrives<T>(T value) => Assert.All(Copies(value), copy => Assert.Equal(value, copy));

    public static void AssertNotSent<T>(T value, string error) => Assert.All(Serializers, s => AssertFails(() => Write(value, s), error));

    public static void AssertNotRead<T>(byte[] bytes, string error) => AssertFails(() => Read<T>(bytes), error);

    private static void AssertFails(Func<object?> action, string error) =>
        Assert.Contains(error, Assert.Throws<RpcSerializationException>(action).Message, StringComparison.Ordinal);
}
