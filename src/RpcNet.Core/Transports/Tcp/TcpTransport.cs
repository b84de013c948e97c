using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports;

/// <summary>
/// Streams over TLS and TCP, without a native QUIC library. It's for networks that don't forward UDP and for machines without such a
/// library.
/// </summary>
/// <remarks>
/// It can only talk to itself, not to QUIC engines. A lost packet delays all streams of a connection. A connection for calls continues on
/// a new socket after a reset or a change of the client's address.
/// The other guarantees of <see cref="ITransport"/> are the same as with QUIC.
/// </remarks>
public sealed class TcpTransport : ITransport
{
    private const int ListenBacklog = 512;

    // no_application_protocol (RFC 7301 section 3.2) in the errors of OpenSSL and SChannel.
    private const int OpenSslReasonMask = 0xFFF;
    private const int OpenSslNoApplicationProtocol = 1120;
    private const int SchannelNoApplicationProtocol = unchecked((int)0x80090367);

    // As long as Linux remembers a path's MTU.
    private static readonly TimeSpan s_stallMemory = TimeSpan.FromMinutes(10);

    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly RecentFailures _stalls;
    private readonly TcpConnections _connections;
    private readonly ClientLimit _carriedHandshakes = new(TcpTransportListener.MaxHandshakes);
    private readonly LogLimiter _refusals;

    /// <summary>Creates the engine.</summary>
    /// <param name="loggers">Used to log failed handshakes and refused clients.</param>
    /// <param name="time">The clock for timeouts and keep-alives; null uses the system clock.</param>
    public TcpTransport(ILoggerFactory? loggers = null, TimeProvider? time = null)
    {
        _logger = SafeLogger.Create<TcpTransport>(loggers);
        _time = time ?? TimeProvider.System;
        _stalls = new RecentFailures(_time, s_stallMemory);
        _connections = new TcpConnections(_logger, _time);
        _refusals = LogLimiter.ForCalls(_time);
    }

    /// <summary>
    /// Why this system can't run the engine without <see cref="AllowTls12"/>; null if it can, because <see cref="System.Net.Security.SslStream"/> has
    /// TLS 1.3.
    /// </summary>
    public static string? UnsupportedReason => new TlsPolicy(SystemTls.Current, AllowsTls12: false).UnsupportedReason;

    /// <summary>
    /// Whether connections may use TLS 1.2, with ECDHE and AEAD only, if one side lacks TLS 1.3, as macOS and Windows 10 do. Both sides must allow it.
    /// </summary>
    /// <value>Default false.</value>
    public bool AllowTls12 { get; init; }

    internal SystemTls Platform { get; init; } = SystemTls.Current;

    internal TimeProvider Time => _time;

    private TlsPolicy Policy => new(Platform, AllowTls12);

    private TcpHandshake Handshake => field ??= new TcpHandshake(Policy, _logger, _time);

    /// <inheritdoc />
    public string Name => "Tcp";

    /// <inheritdoc />
    public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<ITransportListener>(cancellationToken)
            : new(Listen(options));
    }

    /// <inheritdoc />
    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        ThrowIfUnsupported();
        options = ServerNames.ToAscii(options);
        var (host, addresses, port) = await HostAddresses.ResolveAsync(options.EndPoint, cancellationToken).ConfigureAwait(false);
        return await HostAddresses.ConnectAsync(
            host, addresses, port, (target, token) => ConnectAsync(options, host, target, token), _time, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Connects over a carrier, which it opens within the handshake timeout.</summary>
    /// <param name="open">Opens the carrier.</param>
    /// <param name="options">They need a TargetHost or an IP address.</param>
    /// <param name="cancellationToken">Cancels connecting.</param>
    /// <param name="reopen">Opens a further carrier to the same address; null if the connection ends with its first one.</param>
    internal async ValueTask<ITransportConnection> ConnectAsync(
        Func<CancellationToken, Task<Carrier>> open,
        TransportConnectOptions options,
        CancellationToken cancellationToken,
        Func<CancellationToken, Task<Carrier>>? reopen = null)
    {
        options.Validate();
        ThrowIfUnsupported();
        var targetHost = ServerNames.ToAscii(options.Tls.TargetHost ?? ((IPEndPoint)options.EndPoint).Address.ToString());
        return await ConnectAsync(open, reopen, options, targetHost, options.EndPoint, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Does a server's handshake over a carrier, and returns the new connection.</summary>
    /// <returns>Null when the carrier has ended: it has failed, which is logged, or it has served an earlier connection.</returns>
    internal async Task<ITransportConnection?> AcceptAsync(
        Carrier carrier, TransportListenerOptions options, CancellationToken cancellationToken)
    {
        var client = carrier.RemoteEndPoint;
        if ((Policy.UnsupportedReason ?? _carriedHandshakes.TryEnter(client.Address)) is { } reason)
        {
            _refusals.Log(count => TcpLog.ClientRefused(_logger, client, $"no handshake can start: {reason}", count));
            return null;
        }

        try
        {
            using var timeout = new CancellationTokenSource(options.HandshakeTimeout, _time);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
            var secure = await Handshake.RunAsync(carrier, () => Handshake.AcceptAsync(carrier, options), limit.Token)
                .ConfigureAwait(false);
            if (await _connections.AcceptAsync(secure, options, limit.Token).ConfigureAwait(false) is { } connection)
            {
                return connection;
            }
        }
        catch (Exception e)
        {
            TcpLog.HandshakeFailed(_logger, e, client);
            return null;
        }
        finally
        {
            _carriedHandshakes.Leave(client.Address);
        }

        await carrier.Disposed.ConfigureAwait(false);
        return null;
    }

    private async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, string host, IPEndPoint target, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(options.AnswerTimeout, _time);
        var targetHost = options.Tls.TargetHost ?? host;
        var connection = await ConnectAsync(OpenAsync, Reopen, options, targetHost, target, cancellationToken).ConfigureAwait(false);
        connection.ReportStallsTo(_stalls);
        return connection;

        Task<Carrier> Reopen(CancellationToken token) => OpenSocketAsync(target, token);

        async Task<Carrier> OpenAsync(CancellationToken token)
        {
            var carrier = await OpenSocketAsync(target, token).ConfigureAwait(false);
            options.OnAnswered?.Invoke();

            // Certificates can already need large packets.
            late.Token.Register(() => _stalls.Add(target, TransportError.HandshakeTimeout));
            return carrier;
        }
    }

    private async Task<TcpConnection> ConnectAsync(
        Func<CancellationToken, Task<Carrier>> open,
        Func<CancellationToken, Task<Carrier>>? reopen,
        TransportConnectOptions options,
        string targetHost,
        EndPoint server,
        CancellationToken cancellationToken)
    {
        var check = CreateCheck(server);
        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, _time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            var secure = await SecureAsync(open, limit.Token).ConfigureAwait(false);
            Func<CancellationToken, Task<SecureCarrier>>? again = reopen is null ? null : token => SecureAsync(reopen, token);
            return await _connections.ConnectAsync(secure, options, again, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (NeedsDescription(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Describe(e, server, check);
        }

        PeerCertificateCheck CreateCheck(EndPoint peer) => new(options.Tls.ValidateServer, targetHost, peer, acceptAbsent: false);

        async Task<SecureCarrier> SecureAsync(Func<CancellationToken, Task<Carrier>> dial, CancellationToken token)
        {
            var carrier = await dial(token).ConfigureAwait(false);
            var own = check = CreateCheck(carrier.RemoteEndPoint);
            return await Handshake.RunAsync(carrier, () => Handshake.ConnectAsync(carrier, options, targetHost, own), token)
                .ConfigureAwait(false);
        }
    }

    private async Task<Carrier> OpenSocketAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            Sockets.Prepare(socket);
            if (_stalls.Find(target) is not null)
            {
                Sockets.UseSmallPackets(socket);
            }

            await socket.ConnectAsync(target, cancellationToken).ConfigureAwait(false);
            return new SocketCarrier(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static bool NeedsDescription(Exception e) =>
        e is IOException and not TransportException or SocketException or AuthenticationException or OperationCanceledException;

    private TransportException Describe(Exception e, EndPoint target, PeerCertificateCheck check)
    {
        if (check.Rejection is { } rejection)
        {
            return new(TransportError.AuthenticationFailed, $"The certificate of {target} was rejected: {rejection}.", innerException: e)
            {
                IsBeforeProtocolChoice = !check.HasProtocol,
            };
        }

        if (e is AuthenticationException { InnerException: null })
        {
            // An alert of a TLS server has an inner exception.
            return new(TransportError.ApplicationProtocolMismatch, $"What listens at {target} doesn't use TLS, so it isn't an RpcNet server.", innerException: e);
        }

        var error = e switch
        {
            OperationCanceledException or SocketException { SocketErrorCode: SocketError.TimedOut } => TransportError.HandshakeTimeout,
            AuthenticationException when IsProtocolMismatch(e.GetBaseException()) => TransportError.ApplicationProtocolMismatch,
            AuthenticationException => TransportError.AuthenticationFailed,
            _ => TransportError.ConnectionRefused,
        };
        var advice = e is AuthenticationException or IOException && error != TransportError.ApplicationProtocolMismatch && !check.HasRun
            ? Policy.ExplainServer(e is IOException ? e : e.GetBaseException())
            : null;
        var message = error == TransportError.HandshakeTimeout ? $"{target} didn't complete the handshake in time."
            : e is IOException ? $"{target} accepted the connection, but closed it during the handshake, as a proxy without a backend does. {advice}"
            : advice is null ? $"Connecting to {target} failed: {e.Message}"
            : $"Connecting to {target} failed: {e.GetBaseException().Message.TrimEnd('.')}. {advice}";
        return new(error, message.TrimEnd(), innerException: e)
        {
            IsBeforeProtocolChoice = !check.HasProtocol,
        };
    }

    private static bool IsProtocolMismatch(Exception e) =>
        e is Win32Exception { NativeErrorCode: SchannelNoApplicationProtocol }
        || (!OperatingSystem.IsWindows() && (e.HResult & OpenSslReasonMask) == OpenSslNoApplicationProtocol);

    internal void ThrowIfUnsupported()
    {
        if (Policy.UnsupportedReason is { } reason)
        {
            throw new TransportException(TransportError.EngineUnavailable, $"The TCP engine can't run here: {reason}.");
        }
    }

    internal TcpTransportListener Listen(TransportListenerOptions options, bool isOnlyForTethers = false)
    {
        if (!isOnlyForTethers)
        {
            ThrowIfUnsupported();
        }

        return PortSearch.Listen(options, o => Bind(o, isOnlyForTethers));
    }

    private TcpTransportListener Bind(TransportListenerOptions options, bool isOnlyForTethers)
    {
        var socket = new Socket(options.EndPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (options.EndPoint.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            if (OperatingSystem.IsWindows())
            {
                // Otherwise another process could bind the same port and take connections.
                socket.ExclusiveAddressUse = true;
            }

            socket.Bind(options.EndPoint);
            socket.Listen(ListenBacklog);
            return new TcpTransportListener(socket, options, Policy, isOnlyForTethers, _logger, _time);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw BindErrors.Create("TCP", options.EndPoint, e);
        }
    }
}
