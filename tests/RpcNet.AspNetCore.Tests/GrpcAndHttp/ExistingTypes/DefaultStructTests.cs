using System.Buffers;
using RpcNet.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

public sealed class DefaultStructTests
{
    [Fact]
    public void Struct_WithATextAndATime_MayHaveNullOnlyAsItsDefault()
    {
        Assert.Equal(default, Send(default));
        Assert.Throws<RpcSerializationException>(() => Send(new Sighting(null!, DateTime.UnixEpoch)));
    }

    private static Sighting Send(Sighting value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        SightingsContract.AddMethod.Request.Write(MessagePackRpcSerializer.Default, bytes, value);
        return SightingsContract.AddMethod.Request.Read(MessagePackRpcSerializer.Default, bytes.WrittenMemory);
    }
}

[RpcService("existing.Sightings")]
public interface ISightings
{
    Task Add(Sighting sighting, CancellationToken cancellationToken = default);
}

public readonly record struct Sighting(string Name, DateTime At);
