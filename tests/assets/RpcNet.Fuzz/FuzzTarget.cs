using System.Buffers;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Cluster;
using RpcNet.Cluster.Director;
using RpcNet.Cluster.Swim;
using RpcNet.Framing;
using RpcNet.Resolvers;
using RpcNet.Serialization;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using Tcp = RpcNet.Transports.Tcp;

namespace RpcNet.Fuzz;

/// <summary>A parser that sees a stranger's bytes. It may refuse an input in its documented way; any other exception is a defect.</summary>
/// <param name="Run">Reads one input.</param>
/// <param name="Seeds">Valid inputs to begin with.</param>
internal sealed record FuzzTarget(Action<byte[]> Run, Func<IEnumerable<byte[]>> Seeds)
{
    private const int Limit = 1 << 16;

    private static readonly PayloadCompression Compression = PayloadCompression.Negotiate(
        new RpcCompressionOptions { Algorithm = RpcCompressionAlgorithm.Brotli, ThresholdBytes = 16, Level = 1 },
        PeerSettings.Default with { Decompresses = 2 },
        NullLogger.Instance);

    private static readonly IRpcSerializer Nerdbank = MessagePackRpcSerializer.Default;
    private static readonly IRpcSerializer CSharp = MessagePackCSharpRpcSerializer.WithRuntimeFormatters();

    private static readonly Message Sample = new()
    {
        Text = "résumé", Number = -5, Bytes = [1, 2, 3], Price = 12.5m, Rate = 0.25, Id = new Guid(1, 2, 3, new byte[8]), At = DateTime.UnixEpoch,
        Since = DateTimeOffset.UnixEpoch, Took = TimeSpan.FromSeconds(1), Day = new DateOnly(2024, 2, 29), Kind = DayOfWeek.Friday,
        Children = [new Message { Text = "child" }], Map = new() { ["a"] = 1 }, Set = [1, -1],
    };

    public static IReadOnlyDictionary<string, FuzzTarget> All { get; } = new Dictionary<string, FuzzTarget>
    {
        ["frames"] = new(ReadFrames, static () =>
        [
            [7, .. Frame(FrameType.Request, [1, 2, 3], [0x81, 9, 0xA3, (byte)'a', (byte)'/', (byte)'b']), .. Frame(FrameType.Item, new byte[40], []), .. Frame(FrameType.End, [], [])],
        ]),
        ["extension"] = new(ReadExtension, static () =>
        [
            Write(new FrameExtension
            {
                TimeoutMicroseconds = 5, TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", TraceState = "a=1", Metadata = new() { { "a", "b" } },
                Trailers = new() { { "c-bin", new byte[] { 1 } } }, Message = "m", Codec = 2, Method = "a/b",
                Fault = new()
                {
                    Details = new byte[] { 1 },
                    Error = new("E", new Dictionary<string, byte[]> { ["A"] = [1] }, "b"),
                    Invalid = new Dictionary<string, string[]> { ["a.B"] = ["c"] },
                },
            }.Write),
        ]),
        ["settings"] = new(
            static input => Read<RpcProtocolException>(() => PeerSettings.Read(input)),
            static () => [Write(PeerSettings.Default.Write)]),
        ["message"] = new(GeneratedMessages.CompareWithLibrary, static () => [Write(b => Nerdbank.Serialize(b, Sample))]),
        ["entity"] = new(static input => ReadMessage<Entity>(Nerdbank, input), static () => [Write(static b => Nerdbank.Serialize(b, new Entity()))]),
        ["message-csharp"] = new(static input => ReadMessage<Message>(CSharp, input), static () => [Write(b => CSharp.Serialize(b, Sample))]),
        ["compressed"] = new(Decompress, static () => [Compress(new byte[500]), Compress([.. Enumerable.Range(0, 300).Select(static i => (byte)(i / 7))])]),
        ["gossip"] = new(ReadGossip, static () => GossipSeeds.All.Select(SwimCodec.Encode)),
        ["tags"] = new(ReadTags, static () => [.. new[] { "role=worker, zone!=a,!x,gpu", "a in (b, \"c\\\"\"), d not in (e)", "x==y" }.Select(Encoding.UTF8.GetBytes)]),
        ["director-request"] = new(
            static input => ReadMessage<DirectorRequest>(Nerdbank, input),
            static () => [Write(static b => Nerdbank.Serialize(b, new DirectorRequest { Tags = "role=worker", MaxWorkers = 100, SubsetKey = "k" }))]),
        ["director-view"] = new(ReadView, static () =>
        [
            Write(static b => Nerdbank.Serialize(b, new DirectorView
            {
                Workers = [new DirectorWorker { Id = "a", Generation = 1, Address = "10.0.0.1:61000", Tags = { ["role"] = "worker" }, Load = new LoadReport { InFlight = 3 } }],
            })),
        ]),
        ["description"] = new(Descriptions.Read, static () => [Encoding.UTF8.GetBytes(Descriptions.Sample)]),
        ["described"] = new(Descriptions.ReadPayload, static () => [Descriptions.CreatePayload()]),
        ["packet"] = new(static input => StopSendingScanner.Scan(input, []), static () => [[0x05, 4, 1, 0x0a, 4, 2, 9, 9, 0x02, 5, 0, 1, 0, 0, 0, 0x1c, 0, 0, 0]]),
        ["tcp"] = new(ReadTcp, static () => [[12, 8, 1, 5, 2, 0x80, 1, 0, 0, 3, 4, 0, 4, 2, 3, 0x41, 0, 5, 0, 0x7F, 0xFF, 8, 10, 7]]),
    };

    private static void ReadTcp(byte[] input) => Read<IOException>(() =>
    {
        using var stream = new MemoryStream(input);
        Tcp.PeerSettings.ReceiveAsync(stream, CancellationToken.None).GetAwaiter().GetResult();
        var rest = input.AsSpan((int)stream.Position);
        var copy = new byte[Tcp.Frame.MaxSize];
        while (Tcp.Frame.TryRead(rest, out var frame) is var size and > 0)
        {
            frame.Write(copy);
            Check(Tcp.Frame.TryRead(copy, out var again) > 0 && frame == again, "A frame changes when it's written and read again.");
            rest = rest[size..];
        }
    });

    private static void ReadFrames(byte[] input)
    {
        if (input.Length == 0)
        {
            return;
        }

        using var reader = new FrameReader(new InputStream(input.AsMemory(1), chunk: 1 + input[0]), 1024, Limit);
        Read<RpcProtocolException>(() =>
        {
            while (reader.ReadAsync(default).AsTask().GetAwaiter().GetResult() is { } frame)
            {
                Check(frame.Extension.Length <= 1024 && frame.Payload.Length <= Limit, "A frame exceeds the limits.");
            }
        });
        Check(reader.BufferBytes <= 4 * Limit, $"The reader's buffer has {reader.BufferBytes} bytes.");
    }

    private static void ReadExtension(byte[] input) => Read<RpcProtocolException>(() =>
    {
        var first = Write(FrameExtension.Read(input).Write);
        Check(first.AsSpan().SequenceEqual(Write(FrameExtension.Read(first).Write)), "An extension changes when it's written and read again.");
    });

    private static void ReadMessage<T>(IRpcSerializer serializer, byte[] input) => Read<RpcSerializationException>(() =>
    {
        ReadOnlyMemory<byte> payload = input;
        serializer.Deserialize<T>(ref payload);
    });

    private static void Decompress(byte[] input)
    {
        try
        {
            var length = Compression.Read(RpcMarshaller.Raw, Nerdbank, input, FrameFlags.Compressed, Limit, limit: default).Length;
            Check(length <= Limit, $"{length} bytes were decompressed.");
        }
        catch (Exception e) when (e is RpcSerializationException or RpcFaultException { Status: RpcStatusCode.ResourceExhausted })
        {
            // Refused.
        }
    }

    private static void ReadGossip(byte[] input)
    {
        if (SwimCodec.TryDecode(input, SwimCodec.MaxTagBytes, out var message, out _))
        {
            var first = SwimCodec.Encode(message);
            Check(SwimCodec.TryDecode(first, SwimCodec.MaxTagBytes, out var again, out var reason), $"An accepted message is refused when it's written again: {reason}");
            Check(first.AsSpan().SequenceEqual(SwimCodec.Encode(again!)), "A gossip message changes when it's written and read again.");
        }
    }

    private static void ReadTags(byte[] input)
    {
        if (TagExpression.TryParse(Encoding.UTF8.GetString(input), out var expression, out _))
        {
            Check(expression == TagExpression.Parse(expression.ToString()), "An expression changes when it's written and read again.");
            expression.Matches(new Dictionary<string, string> { ["role"] = "worker" });
        }
    }

    private static void ReadView(byte[] input) => Read<RpcSerializationException>(() =>
    {
        ReadOnlyMemory<byte> payload = input;
        foreach (var worker in Nerdbank.Deserialize<DirectorView>(ref payload)?.Workers ?? [])
        {
            NodeId.TryParse(worker?.Id, provider: null, out _);
            HostPort.TryParse(worker?.Address ?? "", out _);
        }
    });

    private static void Read<TRefusal>(Action read)
        where TRefusal : Exception
    {
        try
        {
            read();
        }
        catch (TRefusal)
        {
            // The documented answer to bad input.
        }
    }

    private static void Check(bool condition, string defect)
    {
        if (!condition)
        {
            throw new InvalidOperationException(defect);
        }
    }

    private static byte[] Frame(FrameType type, byte[] payload, byte[] extension)
    {
        var header = new byte[FrameHeader.Size];
        FrameHeader.Create(type, FrameFlags.None, extension.Length, payload.Length, 0, 0).Write(header);
        return [.. header, .. extension, .. payload];
    }

    private static byte[] Compress(byte[] payload)
    {
        using var buffer = new PooledBufferWriter();
        buffer.Write(payload);
        Check(Compression.Compress(buffer, 0) == FrameFlags.Compressed, "The payload doesn't get smaller.");
        return buffer.WrittenSpan.ToArray();
    }

    private static byte[] Write(Action<PooledBufferWriter> write)
    {
        using var buffer = new PooledBufferWriter();
        write(buffer);
        return buffer.WrittenSpan.ToArray();
    }
}
