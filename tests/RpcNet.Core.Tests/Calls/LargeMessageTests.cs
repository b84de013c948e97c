using System.Buffers;
using RpcNet.Core.Tests.Support;
using RpcNet.Server;

namespace RpcNet.Core.Tests.Calls;

/// <summary>Sizes around the limit of a lane, and around the size from which a message isn't copied.</summary>
public sealed class LargeMessageTests
{
    private static readonly int[] Sizes = [100, 16_384, 16_385, 40_000, 65_536, 65_537, 300_000];

    [Theory]
    [InlineData(RpcCompressionAlgorithm.None)]
    [InlineData(RpcCompressionAlgorithm.Brotli)]
    public async Task EverySizeBothWays_ArrivesWholeAndIsSerializedOnce(RpcCompressionAlgorithm algorithm)
    {
        var bytes = new CountingMarshaller();
        var method = new RpcUnaryMethod<byte[], byte[]>("tests.v1.Sizes", "Resize", bytes, bytes);
        var compression = new RpcCompressionOptions { Algorithm = algorithm };
        await using var fixture = await RpcFixture.StartAsync(
            new RpcServerOptions { Compression = compression },
            options => new() { Target = options.Target, Tls = options.Tls, Compression = compression },
            services => services.MapUnary(method, static (request, context, _) =>
            {
                Assert.True(request.AsSpan().SequenceEqual(Create(request.Length)));
                context.ResponseMetadata.Add("size", $"{request.Length}");
                return new ValueTask<byte[]>(Create(Sizes[int.Parse(context.RequestMetadata["answer"]!, provider: null)]));
            }));

        foreach (var (size, answer) in from size in Sizes from answer in Enumerable.Range(0, Sizes.Length) select (size, answer))
        {
            string? seen = null;
            var options = new RpcCallOptions { Metadata = new() { { "answer", $"{answer}" } }, OnResponseMetadata = metadata => seen = metadata["size"] };
            var writes = bytes.Writes;

            var response = await Eventually.Soon(fixture.Channel.InvokeUnaryAsync(method, Create(size), options, default));

            Assert.True(response.AsSpan().SequenceEqual(Create(Sizes[answer])), $"{size} for {Sizes[answer]} bytes");
            Assert.Equal(($"{size}", writes + 2), (seen, bytes.Writes));
        }
    }

    // Half of it can be compressed.
    private static byte[] Create(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes.AsSpan(size / 2));
        return bytes;
    }

    private sealed class CountingMarshaller : RpcMarshaller<byte[]>
    {
        public int Writes { get; private set; }

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in byte[] value)
        {
            Writes++;
            writer.Write(value);
        }

        public override byte[] Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload) => payload.ToArray();
    }
}
