using System.Net;
using System.Net.Security;
using RpcNet.Memory;
using RpcNet.Validation;

namespace RpcNet.Transports;

/// <summary>Options that listeners and outgoing connections have in common.</summary>
public abstract class TransportConnectionOptions
{
    private static readonly TimeSpan MinIdleTimeout = TimeSpan.FromMilliseconds(100);

    private bool _hasNoTimeout;
    private TimeSpan _handshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The application protocols (ALPN) to offer or accept, in order of preference. At least one.</summary>
    public required IReadOnlyList<SslApplicationProtocol> ApplicationProtocols { get; init; }

    /// <summary>
    /// The time without any packet from the peer after which a connection ends. The smaller value of both sides applies (RFC 9000 section
    /// 10.1).
    /// </summary>
    /// <value>Default 2.5 s; at least 100 ms; <see cref="Timeout.InfiniteTimeSpan"/> for no timeout.</value>
    public TimeSpan IdleTimeout { get => _hasNoTimeout ? Timeout.InfiniteTimeSpan : field; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// The interval of keep-alive packets on an idle connection. A listener leaves them to its clients: it sends one only to a client that has been
    /// silent for most of the idle timeout.
    /// </summary>
    /// <value>Default 1 s; must be shorter than <see cref="IdleTimeout"/>; <see cref="Timeout.InfiniteTimeSpan"/> to disable them.</value>
    public TimeSpan KeepAliveInterval { get => _hasNoTimeout ? Timeout.InfiniteTimeSpan : field; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time within which a handshake must complete.</summary>
    /// <value>Default 10 s.</value>
    public TimeSpan HandshakeTimeout { get => _handshakeTimeout; init => _handshakeTimeout = value; }

    /// <summary>The number of bidirectional streams that the peer can have open at the same time.</summary>
    /// <value>Default 1,024; 0 … 65,535.</value>
    [AllowedRange(0, ushort.MaxValue)]
    public int MaxInboundBidirectionalStreams { get; init; } = 1024;

    /// <summary>The number of unidirectional streams that the peer can have open at the same time.</summary>
    /// <value>Default 64; 0 … 65,535.</value>
    [AllowedRange(0, ushort.MaxValue)]
    public int MaxInboundUnidirectionalStreams { get; init; } = 64;

    /// <summary>Bytes that the peer can send on a stream before the application reads them.</summary>
    /// <value>Default 1 MiB; 16 KiB … 1 GiB.</value>
    [AllowedRange(16 << 10, 1 << 30)]
    public int StreamReceiveWindow { get; init; } = 1 << 20;

    /// <summary>
    /// Bytes that the peer can send on all streams together before the application reads them, in addition to the
    /// <see cref="GuaranteedStreamWindow"/> of each bidirectional stream.
    /// </summary>
    /// <value>Default 16 MiB; at least <see cref="StreamReceiveWindow"/>.</value>
    public int ConnectionReceiveWindow { get; init; } = 16 << 20;

    /// <summary>
    /// Bytes that the peer can always send on a bidirectional stream, regardless of unread data on other streams. So streams that the
    /// application doesn't read can't block the others. Engines must support it.
    /// </summary>
    /// <value>64 KiB, or <see cref="StreamReceiveWindow"/> if that is less.</value>
    public int GuaranteedStreamWindow => Math.Min(StreamReceiveWindow, 64 << 10);

    /// <summary>The error code that is sent when a stream is disposed before it's finished.</summary>
    public long DefaultStreamErrorCode { get; init; }

    /// <summary>The error code that is sent when a connection is disposed without being closed first.</summary>
    public long DefaultCloseErrorCode { get; init; }

    /// <summary>
    /// Whether the layer above tells the peer the idle timeout. A QUIC handshake then announces none, because the libraries would end a
    /// silent connection. It needs keep-alives, without which silence proves nothing.
    /// </summary>
    internal bool DefersIdleTimeout
    {
        get => field && IdleTimeout != Timeout.InfiniteTimeSpan && KeepAliveInterval != Timeout.InfiniteTimeSpan;
        set;
    }

    /// <summary>The budget that the buffers of connections count against.</summary>
    internal MemoryBudget Memory { get; set; } = MemoryBudget.Process;

    /// <summary>Validates the options. Engines call it first.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the property and the valid range.</exception>
    public virtual void Validate()
    {
        OptionRules.ThrowIfWrong(this);
        Require(ApplicationProtocols.Count > 0, nameof(ApplicationProtocols), "must contain at least one protocol");
        Require(
            ApplicationProtocols.All(p => p.Protocol.Length is > 0 and <= 255),
            nameof(ApplicationProtocols),
            "must contain protocol names of 1 to 255 bytes (RFC 7301 section 3.1)");
        Require(
            IdleTimeout == Timeout.InfiniteTimeSpan || IdleTimeout >= MinIdleTimeout,
            nameof(IdleTimeout),
            $"must be at least {MinIdleTimeout.TotalMilliseconds} ms, or infinite");
        Require(
            KeepAliveInterval == Timeout.InfiniteTimeSpan || KeepAliveInterval > TimeSpan.Zero,
            nameof(KeepAliveInterval),
            "must be positive, or infinite");
        Require(
            KeepAliveInterval == Timeout.InfiniteTimeSpan || IdleTimeout == Timeout.InfiniteTimeSpan || KeepAliveInterval < IdleTimeout,
            nameof(KeepAliveInterval),
            $"must be shorter than {nameof(IdleTimeout)}");
        Require(HandshakeTimeout > TimeSpan.Zero, nameof(HandshakeTimeout), "must be positive");
        Require(
            ConnectionReceiveWindow >= StreamReceiveWindow, nameof(ConnectionReceiveWindow), $"must be at least {nameof(StreamReceiveWindow)}");
        Require(DefaultStreamErrorCode is >= 0 and <= ErrorCodes.Largest, nameof(DefaultStreamErrorCode), "must be 0 to 2^62-1");
        Require(DefaultCloseErrorCode is >= 0 and <= ErrorCodes.Largest, nameof(DefaultCloseErrorCode), "must be 0 to 2^62-1");
    }

    /// <summary>For a relayed connection. Each hop below it has its own keep-alives, and reports its failure.</summary>
    internal void DisableIdleTimeout() => _hasNoTimeout = true;

    /// <summary>Returns the idle timeout of a connection: the smaller one of both sides.</summary>
    internal TimeSpan GetIdleTimeout(TimeSpan ofPeer) =>
        IdleTimeout == Timeout.InfiniteTimeSpan ? ofPeer
        : ofPeer == Timeout.InfiniteTimeSpan || IdleTimeout < ofPeer ? IdleTimeout
        : ofPeer;

    /// <summary>Returns how long a connection is silent before this side sends a keep-alive packet.</summary>
    /// <param name="idleTimeout">The smaller idle timeout of both sides.</param>
    internal virtual TimeSpan GetKeepAliveInterval(TimeSpan idleTimeout) => KeepAliveInterval;

    private protected void SetHandshakeTimeout(TimeSpan timeout) => _handshakeTimeout = timeout;

    private protected static void Require(bool condition, string property, string requirement)
    {
        if (!condition)
        {
            throw new ArgumentException($"{property} {requirement}.", property);
        }
    }
}

/// <summary>Options of a listener.</summary>
public sealed class TransportListenerOptions : TransportConnectionOptions
{
    private IPEndPoint _endPoint = null!;

    /// <summary>The address to listen on. With port 0, the system chooses a port.</summary>
    public required IPEndPoint EndPoint { get => _endPoint; init => _endPoint = value; }

    /// <summary>The TLS options.</summary>
    public required TlsServerOptions Tls { get; init; }

    /// <summary>The number of established connections that can wait for <see cref="ITransportListener.AcceptAsync"/>.</summary>
    /// <value>Default 512; at least 1. Further clients are refused.</value>
    public int Backlog { get; init; } = 512;

    /// <inheritdoc />
    public override void Validate()
    {
        base.Validate();
        Require(Backlog > 0, nameof(Backlog), "must be positive");
    }

    // Later than a client that sends its own at two fifths, and early enough that one can be lost.
    internal override TimeSpan GetKeepAliveInterval(TimeSpan idleTimeout) =>
        KeepAliveInterval == Timeout.InfiniteTimeSpan || idleTimeout == Timeout.InfiniteTimeSpan ? KeepAliveInterval : 0.6 * idleTimeout;

    /// <summary>These options for another address.</summary>
    internal TransportListenerOptions At(IPEndPoint endPoint)
    {
        var copy = (TransportListenerOptions)MemberwiseClone();
        copy._endPoint = endPoint;
        return copy;
    }
}

/// <summary>Options of an outgoing connection.</summary>
public sealed class TransportConnectOptions : TransportConnectionOptions
{
    private EndPoint _endPoint = null!;
    private TlsClientOptions _tls = null!;
    private TimeSpan? _answerTimeout;

    /// <summary>
    /// An <see cref="IPEndPoint"/> or a <see cref="DnsEndPoint"/>. A name is resolved for each connection, and its addresses are tried in
    /// order.
    /// </summary>
    public required EndPoint EndPoint { get => _endPoint; init => _endPoint = value; }

    /// <summary>The TLS options.</summary>
    public required TlsClientOptions Tls { get => _tls; init => _tls = value; }

    /// <summary>
    /// Whether a transport that has both must not use TCP in place of QUIC. Set it to find out whether QUIC works by now, while a connection by TCP is
    /// in use.
    /// </summary>
    public bool RequireQuic { get; init; }

    /// <summary>For the layer above: how long it waits for a silent peer.</summary>
    internal TimeSpan PauseTimeout { get; init; }

    /// <summary>Whether TCP is the better choice if something translates a private address.</summary>
    internal bool AvoidsTranslation { get; set; }

    /// <summary>How long callers wait. The handshake timeout is longer if a <see cref="ConnectLimit"/> ends the try.</summary>
    internal TimeSpan AnswerTimeout => _answerTimeout ?? HandshakeTimeout;

    /// <summary>An engine calls it when the server's machine has answered, before the handshake is complete. It doesn't block.</summary>
    internal Action? OnAnswered { get; private set; }

    /// <summary>These options with other times.</summary>
    internal TransportConnectOptions WithLimits(TimeSpan answerTimeout, TimeSpan handshakeTimeout, Action onAnswered)
    {
        var copy = (TransportConnectOptions)MemberwiseClone();
        (copy._answerTimeout, copy.OnAnswered) = (answerTimeout, onAnswered);
        copy.SetHandshakeTimeout(handshakeTimeout);
        return copy;
    }

    /// <summary>These options with another address and other TLS options.</summary>
    internal TransportConnectOptions With(EndPoint endPoint, TlsClientOptions tls)
    {
        var copy = (TransportConnectOptions)MemberwiseClone();
        (copy._endPoint, copy._tls) = (endPoint, tls);
        return copy;
    }
}
