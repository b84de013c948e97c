using System.Buffers;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Nerdbank.MessagePack;
using RpcNet.Core.Tests.Support;
using RpcNet.Framing;
using RpcNet.Serialization;

namespace RpcNet.Core.Tests.Calls;

/// <summary>Whatever the receiver is, a payload with a table of names means the same as one without.</summary>
public sealed class OmittedNamesTests
{
    private const int AcceptsNames = 8;
    private const int MaxBytes = 1 << 20;

    private static readonly MessagePackRpcSerializer Default = MessagePackRpcSerializer.Default;

    [RpcService("tests.v1.Lines")]
    public interface ILines
    {
        ValueTask<List<Line?>> EchoAsync(List<Line?> lines, CancellationToken cancellationToken = default);

        ValueTask<List<Line?>> SkipAsync(List<Line?> lines, int count = 0, CancellationToken cancellationToken = default);

        IAsyncEnumerable<List<Line?>> RepeatAsync(int times, List<Line?> lines, CancellationToken cancellationToken = default);

        IAsyncEnumerable<List<Line?>> MirrorAsync(IAsyncEnumerable<List<Line?>> all, CancellationToken cancellationToken = default);
    }

    [RpcService("tests.v1.OtherLines")]
    public interface IOtherVersions
    {
        Task AllAsync(
            List<Swapped> a, List<Fewer> b, List<More> c, List<Kept> d, List<Loose> e, JsonElement f, (int[], Fewer) g, List<Wordy> h,
            CancellationToken cancellationToken);
    }

    /// <summary>The short list travels on a lane, and the long one on a stream.</summary>
    [Theory]
    [InlineData(100)]
    [InlineData(3000)]
    public async Task List_InAnyKindOfCall_HasEachNameOnceAndArrives(int count)
    {
        await using var fixture = await RpcFixture.StartAsync(services: static map => map.AddService<ILines>(new Echo()));
        var tap = new TapTransport(fixture.ClientTransport);
        var client = fixture.CreateChannel(transport: tap).CreateClient<ILines>();
        var lines = Lines(count);

        Assert.Equal(lines, await Eventually.Soon(client.EchoAsync(lines)));
        Assert.Equal(lines[1..], await Eventually.Soon(client.SkipAsync(lines, 1)));
        Assert.Equal([lines], await Eventually.All(client.RepeatAsync(1, lines)));
        Assert.Equal([lines], await Eventually.All(client.MirrorAsync(AsyncEnumerable.Repeat(lines, 1))));
        Assert.All([true, false], sent => Assert.Equal(4, tap.Frames(sent).Sum(static f => f.Payload.AsSpan().Count("Quantity"u8))));
    }

    [Fact]
    public void List_ForAnyReceiver_IsReadAsWithItsNames()
    {
        var plain = Write(Lines(40), accepted: 0).Payload;
        var (payload, flags) = Write(Lines(40));
        Assert.InRange(payload.Length, 1, plain.Length / 2);
        Assert.Equal(plain, Restore(payload));
        Check<List<Line?>>();
        Check<List<Swapped>>();
        Check<List<Fewer>>();
        Check<List<More>>();
        Check<List<Kept>>();
        Check<List<Loose>>();
        Check<JsonElement>();

        void Check<T>() => Assert.All([Default, new MessagePackRpcSerializer(new())], serializer => Assert.Equal(
            Write(RpcMarshaller.Value<T>().Read(serializer, plain), accepted: 0).Payload,
            Write(Connect(0).Read(RpcMarshaller.Value<T>(), serializer, payload, flags, MaxBytes, default), accepted: 0).Payload));
    }

    [Fact]
    public void Names_ForAnOlderPeerOrWhereATableBreaksALimit_StayInTheObjects()
    {
        Check(Lines(40), accepted: 0);
        Check(Lines(40), accepted: 2);
        Check(Lines(31), AcceptsNames);
        Check((new int[40], new Fewer(1)), AcceptsNames);
        Check(Enumerable.Repeat(new Wordy(1), 1000).ToList(), AcceptsNames);

        static void Check<T>(T value, int accepted)
        {
            var expected = new ArrayBufferWriter<byte>();
            Default.Serialize(expected, value);
            Assert.Equal(FrameFlags.None, Write(value, accepted).Flags);
            Assert.Equal(expected.WrittenSpan, Write(value, accepted).Payload);
        }
    }

    [Fact]
    public void Payload_Mutated_IsRefusedOrMeansWhatItsRestoredBytesMean()
    {
        var random = new Random(3);
        var original = Write(Lines(33)).Payload;
        var marshaller = RpcMarshaller.Value<List<Line?>>();
        for (var round = 0; round < (TestRun.IsNightly ? 50_000 : 500); round++)
        {
            var payload = original[..(random.Next(8) == 0 ? random.Next(1, original.Length) : ^0)];
            payload[random.Next(payload.Length)] = random.Next(4) == 0 ? (byte)0xC1 : (byte)random.Next(256);
            Assert.Equal(
                Try(() => marshaller.Read(Default, Restore(payload))),
                Try(() => Connect(0).Read(marshaller, Default, payload, FrameFlags.Compressed, MaxBytes, default)));
        }

        static List<Line?>? Try(Func<List<Line?>> read)
        {
            try
            {
                return read();
            }
            catch (Exception e) when (e is RpcSerializationException or RpcFaultException)
            {
                return null;
            }
        }
    }

    [Fact]
    public void Example_OfTheProtocol_IsRestored() =>
        Assert.Equal("82A16101A16202", Convert.ToHexString(Restore(Convert.FromHexString("0307000000" + "0092A161A162C1000102"))));

    [Fact]
    public void Payload_TooDeepOrTooShortForItsLength_IsRefused()
    {
        Assert.Throws<RpcFaultException>(() => Restore(Convert.FromHexString("0300000100" + "0091A161C10001")));
        var endless = Convert.FromHexString("0300001000" + "0091A161" + string.Concat(Enumerable.Repeat("C100", 300_000)));
        Assert.Throws<RpcSerializationException>(() => Restore(endless));
    }

    private static List<Line?> Lines(int count) =>
        [.. Enumerable.Range(0, count).Select(static i => i % 9 == 0 ? null : new Line(i, -i, i % 2 == 0 ? null : new(i)))];

    private static PayloadCompression Connect(int accepted) =>
        PayloadCompression.Negotiate(new(), PeerSettings.Default with { Decompresses = accepted }, NullLogger.Instance);

    private static byte[] Restore(byte[] payload) =>
        Connect(0).Read(RpcMarshaller.Raw, Default, payload, FrameFlags.Compressed, MaxBytes, default).ToArray();

    private static (byte[] Payload, FrameFlags Flags) Write<T>(T value, int accepted = AcceptsNames)
    {
        using var buffer = new PooledBufferWriter();
        var (_, flags) = Connect(accepted).Write(RpcMarshaller.Value<T>(), Default, buffer, value, MaxBytes);
        return (buffer.WrittenSpan.ToArray(), flags);
    }

    public sealed record Line(int Quantity, int Price, Fewer? Offer);

    public sealed record Swapped(int Price, int Quantity, Fewer? Offer);

    public sealed record Fewer(int Price);

    public sealed record More(int Quantity, int Price, Fewer? Offer, int Added = 7);

    public sealed record Kept(int Quantity, int Price, RawMessagePack Offer);

    public sealed record Loose(int Quantity, int Price, Dictionary<string, int>? Offer);

    public sealed record Wordy([property: PolyType.PropertyShape(Name = Wordy.Half + Wordy.Half)] int A)
    {
        private const string Half = "a name that is so long that the payload would grow more than it is allowed to";
    }

    private sealed class Echo : ILines
    {
        public ValueTask<List<Line?>> EchoAsync(List<Line?> lines, CancellationToken cancellationToken) => new(lines);

        public ValueTask<List<Line?>> SkipAsync(List<Line?> lines, int count, CancellationToken cancellationToken) => new(lines[count..]);

        public IAsyncEnumerable<List<Line?>> RepeatAsync(int times, List<Line?> lines, CancellationToken cancellationToken) =>
            AsyncEnumerable.Repeat(lines, times);

        public IAsyncEnumerable<List<Line?>> MirrorAsync(IAsyncEnumerable<List<Line?>> all, CancellationToken cancellationToken) => all;
    }
}
