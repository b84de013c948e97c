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
        CanContinue = 7,
        FirstOfSecret = 8,
        SecondOfSecret = 9,
        Continues = 10,
    }

    /// <summary>The connection's ends as it sees them; null if it doesn't say.</summary>
    public TcpRoute? Route { get; private init; }

    /// <summary>Whether it can continue the connection on another carrier.</summary>
    public bool CanContinue { get; init; }

    /// <summary>Only a client has one.</summary>
    public ConnectionSecret Secret { get; init; }

    /// <summary>Whether this carrier is for the earlier connection that has the <see cref="Secret"/>.</summary>
    public bool Continues { get; init; }

    public static PeerSettings Of(TransportConnectionOptions options) => new(
        options.IdleTimeout,
        options.GuaranteedStreamWindow,
        options.MaxInboundBidirectionalStreams,
        options.MaxInboundUnidirectionalStreams);

    /// <summary>Reads the peer's first frame.</summary>
    /// <exception cref="TransportException">The peer refuses the connection, or sent something else.</exception>
    public static async Task<PeerSettings> ReceiveAsync(Stream stream, CancellationToken cancellationToken)
    {
        var length = await Frame.ReceiveAsync(stream, FrameKind.Settings, cancellationToken).ConfigureAwait(false);
        if (length > MaxBytes)
        {
            throw Failures.Violation("its settings are too long");
        }

        var body = new byte[length];
        await stream.ReadExactlyAsync(body, cancellationToken).ConfigureAwait(false);
        return Parse(body);
    }

    /// <summary>Sends these settings with the carrier's route, and returns the peer's.</summary>
    /// <inheritdoc cref="ReceiveAsync"/>
    public async Task<PeerSettings> ExchangeAsync(SecureCarrier carrier, CancellationToken cancellationToken)
    {
        await carrier.Stream.WriteAsync(ToFrame(carrier.Route), cancellationToken).ConfigureAwait(false);
        var peer = await ReceiveAsync(carrier.Stream, cancellationToken).ConfigureAwait(false);
        carrier.RouteOfPeer = peer.Route;
        return peer;
    }

    private byte[] ToFrame(TcpRoute route)
    {
        var idle = IdleTimeout == Timeout.InfiniteTimeSpan ? 0 : (long)IdleTimeout.TotalMilliseconds;
        ReadOnlySpan<(Id Id, long Value)> settings =
        [
            (Id.IdleTimeout, idle),
            (Id.StreamWindow, StreamWindow),
            (Id.BidirectionalStreams, BidirectionalStreams),
            (Id.UnidirectionalStreams, UnidirectionalStreams),
            (Id.Route, route.Value),
            (Id.CanContinue, CanContinue ? 1 : 0),
            (Id.FirstOfSecret, Secret.First),
            (Id.SecondOfSecret, Secret.Second),
            (Id.Continues, Continues ? 1 : 0),
        ];
        Span<byte> body = stackalloc byte[MaxBytes];
        var length = 0;
        foreach (var (id, value) in settings)
        {
            length += VarInt.Write(body[length..], (long)id);
            length += VarInt.Write(body[length..], value);
        }

        Span<byte> header = stackalloc byte[Frame.MaxSize];
        return [.. header[..new Frame(FrameKind.Settings, length).Write(header)], .. body[..length]];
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
                Id.CanContinue => settings with { CanContinue = value != 0 },
                Id.FirstOfSecret => settings with { Secret = settings.Secret with { First = value } },
                Id.SecondOfSecret => settings with { Secret = settings.Secret with { Second = value } },
                Id.Continues => settings with { Continues = value != 0 },
                _ => settings,
            };
        }

        return settings;
    }
}
