using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports;

/// <summary>QUIC with System.Net.Quic, which uses msquic. It's part of Windows, and a package on Linux and macOS.</summary>
/// <remarks>
/// msquic requires stream windows that are powers of two, so <see cref="TransportConnectionOptions.StreamReceiveWindow"/> is rounded down.
/// Bidirectional streams begin with <see cref="TransportConnectionOptions.GuaranteedStreamWindow"/>. msquic doubles the window while the
/// application keeps up, until it reaches the connection's window. If both limits on inbound streams are 0, the peer can still open one
/// unidirectional stream, which is stopped immediately: System.Net.Quic only reports the end of a connection to a pending accept. Listeners
/// of the same process can share a port if they have different application protocols. The first listener lowers msquic's limit on
/// handshakes without a Retry to about 256. That limit applies to the whole process, including Kestrel's HTTP/3.
/// </remarks>
public sealed class SystemNetQuicTransport : ITransport
{
    // These take 5 s. A handshake that a listener's disposal cuts off keeps the port for three probe timeouts of a second each.
    private const int ProbeAttempts = 500;

    private static readonly TimeSpan s_probeInterval = TimeSpan.FromMilliseconds(10);

    private readonly ILogger _logger;
    private volatile bool _hasWarnedOfBbr;
    private bool _hasCheckedVersions;

    /// <summary>Creates the engine.</summary>
    /// <param name="loggers">Used to log failed handshakes.</param>
    public SystemNetQuicTransport(ILoggerFactory? loggers = null) =>
        _logger = SafeLogger.Create<SystemNetQuicTransport>(loggers);

    /// <summary>Whether this machine has msquic and TLS 1.3.</summary>
    [SupportedOSPlatformGuard("linux")]
    [SupportedOSPlatformGuard("macos")]
    [SupportedOSPlatformGuard("windows")]
    public static bool IsSupported =>
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS() || OperatingSystem.IsWindows()) && QuicListener.IsSupported;

    /// <summary>Why <see cref="IsSupported"/> is false, and how to fix it; null if it's true.</summary>
    public static string? UnsupportedReason => IsSupported ? null : MsQuicRemedy.For(MsQuicRemedy.CurrentSystem, Socket.OSSupportsIPv6);

    /// <inheritdoc />
    public string Name => "SystemNetQuic";

    /// <summary>Whether connections use BBR instead of CUBIC.</summary>
    internal bool UsesBbr { get; init; }

    /// <summary>Whether every client must prove its address before a handshake.</summary>
    internal bool AlwaysRetries { get; init; }

    /// <summary>What the engine may use of .NET and msquic. Tests set other versions.</summary>
    internal MsQuicSupport Support { get => field ?? MsQuicSupport.Current; init; }

    /// <inheritdoc />
    public async ValueTask<ITransportListener> ListenAsync(
        TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        return await PortSearch.ListenAsync(options, o => IsSupported ? ListenNativeAsync(o, cancellationToken) : throw Unavailable())
            .ConfigureAwait(false);
    }

    /// <inheritdoc />
    public async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        return await UnderscoreNames.ConnectAsync(ServerNames.ToAscii(options), o => ConnectToAnyAsync(o, cancellationToken)).ConfigureAwait(false);
    }

    private async ValueTask<ITransportConnection> ConnectToAnyAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        if (!IsSupported)
        {
            throw Unavailable();
        }

        WarnOfUncheckedVersions();
        var (host, addresses, port) = await HostAddresses.ResolveAsync(options.EndPoint, cancellationToken).ConfigureAwait(false);
        return await HostAddresses.ConnectAsync(host, addresses, port, Connect, TimeProvider.System, cancellationToken)
            .ConfigureAwait(false);

        // The platform analyzer doesn't carry the check above into a delegate.
        ValueTask<ITransportConnection> Connect(IPEndPoint target, CancellationToken token) =>
            IsSupported ? ConnectAsync(options, host, target, token) : throw Unavailable();
    }

    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private async ValueTask<ITransportListener> ListenNativeAsync(
        TransportListenerOptions options, CancellationToken cancellationToken)
    {
        WarnOfUncheckedVersions();
        try
        {
            var endPoint = await ProbeAsync(options.EndPoint, cancellationToken).ConfigureAwait(false);
            var isLimited = HandshakeLimit.TryApply(AlwaysRetries);
            var checks = new ConditionalWeakTable<QuicConnection, PeerCertificateCheck>();
            var listener = await QuicListener.ListenAsync(
                new QuicListenerOptions
                {
                    ListenEndPoint = endPoint,
                    ApplicationProtocols = [.. options.ApplicationProtocols],
                    ListenBacklog = options.Backlog,
                    ConnectionOptionsCallback = (connection, hello, _) =>
                    {
                        var check = new PeerCertificateCheck(
                            options.Tls.ValidateClient,
                            targetHost: null,
                            connection.RemoteEndPoint,
                            acceptAbsent: options.Tls.ClientCertificates != ClientCertificateMode.Required);
                        checks.Add(connection, check);
                        Prepare(connection);
                        return new(NativeOptions.ForServer(
                            options, connection.RemoteEndPoint, hello.ServerName, check, Support, _logger));
                    },
                },
                cancellationToken).ConfigureAwait(false);
            WarnOfFloods(listener.LocalEndPoint, isLimited);
            var port = BoundPorts.Shared.Take(listener.LocalEndPoint.Port);
            return new SystemNetQuicListener(listener, options, checks, port, Support, _logger);
        }
        catch (Exception e) when (e is QuicException or SocketException)
        {
            throw ErrorMapping.OfListen(e, options.EndPoint);
        }
    }

    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, string host, IPEndPoint target, CancellationToken cancellationToken)
    {
        var check = new PeerCertificateCheck(
            options.Tls.ValidateServer, options.Tls.TargetHost ?? host, target, acceptAbsent: false);
        try
        {
            var nativeOptions = NativeOptions.ForClient(options, host, target, check, Support);
            var native = await StartAsync(nativeOptions, cancellationToken).ConfigureAwait(false);
            return new SystemNetQuicConnection(native, options, check, listenersPort: null, Support, _logger);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellationToken);
        }
        catch (Exception e) when (e is QuicException or SocketException or AuthenticationException)
        {
            throw ErrorMapping.OfConnect(e, target, check.Rejection);
        }
    }

    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private ValueTask<QuicConnection> StartAsync(QuicClientConnectionOptions options, CancellationToken cancellationToken)
    {
        if ((UsesBbr || SendBatchGuard.MayBeNeeded) && Support.ReachesConnections)
        {
            return PreparedConnect.ConnectAsync(options, Prepare, cancellationToken);
        }

        SelectCongestionControl(connection: null);
        return QuicConnection.ConnectAsync(options, cancellationToken);
    }

    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private void Prepare(QuicConnection connection)
    {
        if (Support.ReachesConnections)
        {
            SendBatchGuard.Apply(connection);
        }

        SelectCongestionControl(connection);
    }

    /// <param name="connection">Null if the connection can't be reached before it starts.</param>
    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private void SelectCongestionControl(QuicConnection? connection)
    {
        if (!UsesBbr)
        {
            return;
        }

        var isSelected = connection is not null && Support.ReachesConnections && new MsQuicParameters(connection).TryUseBbr();
        if (!isSelected && !_hasWarnedOfBbr)
        {
            _hasWarnedOfBbr = true;
            SystemNetQuicLog.BbrUnavailable(_logger);
        }
    }

    private void WarnOfUncheckedVersions()
    {
        var hasChecked = Interlocked.Exchange(ref _hasCheckedVersions, true);
        if (!hasChecked && Support.Limitation is { } limitation)
        {
            SystemNetQuicLog.VersionsUnchecked(_logger, Support.Runtime, Support.LibraryName, limitation);
        }
    }

    internal void WarnOfFloods(IPEndPoint listener, bool areHandshakesLimited)
    {
        if (IPAddress.IsLoopback(listener.Address))
        {
            return;
        }

        if (!areHandshakesLimited)
        {
            SystemNetQuicLog.HandshakesNotLimited(_logger, listener);
        }
        else if (!AlwaysRetries)
        {
            SystemNetQuicLog.FloodsNotBounded(_logger, listener);
        }
    }

    // msquic always binds the wildcard address and lets another process share the port. So this checks first whether the port is free, unless
    // msquic still has it open for this process. msquic closes its sockets in the background, so this waits for a port that was just in use.
    // It also replaces port 0 with a free port, because for msquic, Linux may choose one that another process shares.
    private static async ValueTask<IPEndPoint> ProbeAsync(IPEndPoint endPoint, CancellationToken cancellationToken)
    {
        for (var attempt = 1; !BoundPorts.Shared.Holds(endPoint.Port); attempt++)
        {
            using var probe = new Socket(endPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            if (endPoint.Address.Equals(IPAddress.IPv6Any))
            {
                probe.DualMode = true;
            }

            try
            {
                probe.Bind(endPoint);
                return new IPEndPoint(endPoint.Address, ((IPEndPoint)probe.LocalEndPoint!).Port);
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse && attempt < ProbeAttempts)
            {
                await Task.Delay(s_probeInterval, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }
        }

        return endPoint;
    }

    private static TransportException Unavailable() =>
        new(TransportError.EngineUnavailable, UnsupportedReason ?? "System.Net.Quic isn't supported.");
}
