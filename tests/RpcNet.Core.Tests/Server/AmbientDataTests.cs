using System.Buffers;
using RpcNet.Core.Tests.Support;
using RpcNet.Serialization;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Server;

/// <summary>Handlers see the ambient data of their own call, and not that of the code that has started the server.</summary>
public sealed class AmbientDataTests
{
    private static readonly AsyncLocal<string?> Ambient = new();

    public static TheoryData<string> Engines => EngineFixture.Engines;

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Handler_RunsWithoutTheDataOfTheServersStart(string engine)
    {
        Ambient.Value = "start";
        await using var fixture = await EngineFixture.StartAsync(engine);
        var unary = "none";
        var streaming = "none";
        fixture.Service.OnCall = context =>
        {
            (context.Method.Name == "Echo" ? ref unary : ref streaming) = Ambient.Value;
            return default;
        };
        await Eventually.Soon(fixture.Client.EchoAsync("hello"));
        await Eventually.All(fixture.Client.RangeAsync(0, 1));
        Assert.Equal((null, null), (unary, streaming));
    }

    [Theory]
    [MemberData(nameof(Engines))]
    public async Task Handler_SeesWhatWasSetWhileItsRequestWasRead(string engine)
    {
        await using var fixture = await EngineFixture.StartAsync(engine, new RpcServerOptions { Serializers = [new AmbientSerializer()] });
        var seen = new List<string?>();
        fixture.Service.OnCall = _ =>
        {
            seen.Add(Ambient.Value);
            return default;
        };
        var large = new string('x', 200_000);

        await Eventually.Soon(fixture.Client.EchoAsync("small"));
        await Eventually.Soon(fixture.Client.EchoAsync(large));
        await Eventually.All(fixture.Client.RangeAsync(7, 7));

        Assert.Equal(["small", large, "7"], seen);
    }

    private sealed class AmbientSerializer : IRpcSerializer
    {
        private static IRpcSerializer Inner => MessagePackRpcSerializer.Default;

        public byte CodecId => Inner.CodecId;

        public string Name => Inner.Name;

        public void Serialize<T>(IBufferWriter<byte> writer, T value) => Inner.Serialize(writer, value);

        public T Deserialize<T>(ref ReadOnlyMemory<byte> payload)
        {
            var value = Inner.Deserialize<T>(ref payload);
            Ambient.Value = value?.ToString();
            return value;
        }

        public void WriteArgumentCount(IBufferWriter<byte> writer, int count) => Inner.WriteArgumentCount(writer, count);

        public int ReadArgumentCount(ref ReadOnlyMemory<byte> payload) => Inner.ReadArgumentCount(ref payload);
    }
}
