using RpcNet.Framing;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>What each side tells the other one first.</summary>
/// <param name="IdleTimeout">Its idle timeout.</param>
/// <param name="StreamWindow">Bytes that it takes on each new stream before it sends credit.</param>
/// <param name="BidirectionalStreams">Bidirectional streams that the peer can open at first.</param>
/// <param name="UnidirectionalStreams">Unidirectional streams that the peer can open at first.</param>
internal sealed record PeerSettings(TimeSpan IdleTimeout, long StreamWindow, long BidirectionalStreams, long UnidirectionalStreams)
{
    /// <summary>Leaves room for settings of later versions.</summary>
    private const int MaxBytes = 255;

    private enum Id
    {
        IdleTimeout = 1,
        StreamWindow = 2,
        BidirectionalStreams = 3,
        UnidirectionalStreams = 4,
        Route = 5,
    }

    /// <summary>The connection's ends as it sees them; null if it doesn't say.</summary>
    public TcpRoute? Route { get; private init; }

    public static async Task SendAsync(Stream stream, TransportConnectionOptions options, TcpRoute route, CancellationToken cancellationToken)
    {
        var idle = options.IdleTimeout == Timeout.InfiniteTimeSpan ? 0 : (long)options.IdleTimeout.TotalMilliseconds;
        ReadOnlySpan<(Id Id, long Value)> settings =
        [
            (Id.IdleTimeout, idle),
            (Id.StreamWindow, options.GuaranteedStreamWindow),
            (Id.BidirectionalStreams, options.MaxInboundBidirectionalStreams),
            (Id.UnidirectionalStreams, options.MaxInboundUnidirectionalStreams),
            (Id.Route, route.Value),
        ];
        var body = new byte[MaxBytes];
        var length = 0;
        foreach (var (id, value) in settings)
        {
            length += VarInt.Write(body.AsSpan(length), (long)id);
            length += VarInt.Write(body.AsSpan(length), value);
        }

        var frame = new byte[Frame.MaxSize + length];
        var header = new Frame(FrameKind.Settings, length).Write(frame);
        body.AsSpan(0, length).CopyTo(frame.AsSpan(header));
        await stream.WriteAsync(frame.AsMemory(0, header + length), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the peer's first frame.</summary>
    /// <exception cref="TransportException">The peer refuses the connection, or sent something else.</exception>
    public static async Task<PeerSettings> ReceiveAsync(Stream stream, CancellationToken cancellationToken)
    {
        // Reads no byte beyond the frame, since the connection continues after it.
        var bytes = new byte[MaxBytes];
        var count = 0;
        Frame frame;
        while (Frame.TryRead(bytes.AsSpan(0, count), out frame) == 0)
        {
            await stream.ReadExactlyAsync(bytes.AsMemory(count++, 1), cancellationToken).ConfigureAwait(false);
        }

        switch (frame.Kind)
        {
            case FrameKind.Settings when frame.First <= MaxBytes:
                var body = bytes.AsMemory(0, (int)frame.First);
                await stream.ReadExactlyAsync(body, cancellationToken).ConfigureAwait(false);
                return Parse(body.Span);
            case FrameKind.Fail:
                throw Failures.FromPeer(frame.First);
            default:
                throw Failures.Violation($"its first frame was {frame.Kind}");
        }
    }

    private static PeerSettings Parse(ReadOnlySpan<byte> body)
    {
        var settings = new PeerSettings(Timeout.InfiniteTimeSpan, 0, 0, 0);
        while (!body.IsEmpty)
        {
            var idLength = VarInt.TryRead(body, out var id);
            var valueLength = VarInt.TryRead(body[idLength..], out var value);
            if (idLength == 0 || valueLength == 0)
            {
                throw Failures.Violation("its settings are truncated");
            }

            body = body[(idLength + valueLength)..];
            settings = (Id)id switch
            {
                Id.IdleTimeout when value > 0 => settings with { IdleTimeout = TimeSpan.FromMilliseconds(Math.Min(value, int.MaxValue)) },
                Id.StreamWindow => settings with { StreamWindow = value },
                Id.BidirectionalStreams => settings with { BidirectionalStreams = value },
                Id.UnidirectionalStreams => settings with { UnidirectionalStreams = value },
                Id.Route => settings with { Route = new TcpRoute(value) },
                _ => settings,
            };
        }

        return settings;
    }
}
