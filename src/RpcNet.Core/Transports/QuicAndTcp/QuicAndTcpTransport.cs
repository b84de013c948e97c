using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports.QuicAndTcp;

namespace RpcNet.Transports;

/// <summary>
/// Serves QUIC and TCP on the same port number, and connects by QUIC where it works and by TCP elsewhere. So processes can talk to each other
/// although some networks between them don't forward UDP, or some machines have no QUIC library.
/// </summary>
/// <remarks>
/// A client tries QUIC first. If there's no connection after <see cref="HeadStart"/>, it tries TCP beside it, as Happy Eyeballs does for addresses
/// (RFC 8305), and uses the first that completes. For the next <see cref="Memory"/>, connections to that server use TCP at once. The TCP port of a
/// fixed number may belong to another program; then only QUIC is served. With msquic 2.4 to 2.5.9, a listener that asks for client
/// certificates serves only TCP, because those versions can crash in its handshakes. Channels and agents prefer TCP for a
/// private address that isn't the server's own, such as that of a Kubernetes Service.
/// </remarks>
public sealed class QuicAndTcpTransport : ITransport
{
    private readonly ITransport _quic;
    private readonly ITransport _tcp;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RecentFailures _withoutQuic;
    private readonly TranslatedAddresses _translated;

    /// <summary>Creates the transport.</summary>
    /// <param name="quic">The QUIC engine.</param>
    /// <param name="tcp">The TCP engine.</param>
    /// <param name="loggers">Used to log which servers are reached by TCP.</param>
    /// <param name="time">The clock; null uses the system clock.</param>
    public QuicAndTcpTransport(ITransport quic, ITransport tcp, ILoggerFactory? loggers = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(quic);
        ArgumentNullException.ThrowIfNull(tcp);
        (_quic, _tcp, _time) = (quic, tcp, time ?? TimeProvider.System);
        _logger = SafeLogger.Create<QuicAndTcpTransport>(loggers);
        _withoutQuic = new RecentFailures(_time, Memory);
        _translated = new TranslatedAddresses(tcp, HeadStart, Memory, _logger, _time);
    }

    /// <summary>How long a connection by QUIC may take before TCP is tried beside it: 250 ms.</summary>
    public static TimeSpan HeadStart { get; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a server that was reached only by TCP is called by TCP first: a minute.</summary>
    public static TimeSpan Memory { get; } = TimeSpan.FromMinutes(1);

    /// <inheritdoc />
    public string Name => $"{_quic.Name}+{_tcp.Name}";

    /// <summary>Whether connections by QUIC do. Those by TCP depend on the thread pool.</summary>
    public bool CompletesOnCallersContext => _quic.CompletesOnCallersContext;

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<IPAddress>> ResolveAsync(DnsEndPoint name, CancellationToken cancellationToken = default) =>
        _quic.ResolveAsync(name, cancellationToken);

    /// <inheritdoc />
    public async ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Tls is { ClientCertificates: not ClientCertificateMode.None }
            && _quic is SystemNetQuicTransport { Support: { MayCrashOnLateValidation: true } msquic })
        {
            var listener = await _tcp.ListenAsync(options, cancellationToken).ConfigureAwait(false);
            QuicAndTcpLog.MsQuicMayCrash(_logger, listener.LocalEndPoint, msquic.LibraryName);
            return listener;
        }

        return await PortSearch.ListenAsync(options, o => ListenOnBothAsync(o, isFixed: options.EndPoint.Port != 0, cancellationToken))
            .ConfigureAwait(false);
    }

    /// <inheritdoc />
    public async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.RequireQuic)
        {
            return await ConnectByQuicAsync(options, cancellationToken).ConfigureAwait(false);
        }

        var known = _withoutQuic.Find(options.EndPoint);
        var isTranslated = _translated.IsKnown(options);
        var race = isTranslated ? new ConnectRace(_tcp, _quic, _quic, TranslatedAddresses.TimeForTcp(options), _time)
            : known is not null ? new ConnectRace(_tcp, _quic, _quic, HeadStart, _time)
            : new ConnectRace(_quic, _tcp, _quic, HeadStart, _time);
        var (connection, winner) = await race.RunAsync(options, cancellationToken).ConfigureAwait(false);
        if (winner == _quic)
        {
            _translated.Forget(options.EndPoint);
            Forget(options.EndPoint);
            return connection;
        }

        if (_translated.Examine(connection, options) || isTranslated)
        {
            return connection;
        }

        if (known is null && !_withoutQuic.Add(options.EndPoint, race.FirstFailure!.Error))
        {
            QuicAndTcpLog.ReachedByTcp(_logger, options.EndPoint, $"{race.FirstFailure.Message.TrimEnd('.')}.", Memory);
        }

        return new SecondChoiceConnection(connection, known ?? race.FirstFailure!.Error);
    }

    /// <inheritdoc cref="TranslatedAddresses.FindSaferAsync"/>
    internal static Task<ITransportConnection?> FindSaferAsync(
        ITransport transport, ITransportConnection current, ushort? serverAddress, TransportConnectOptions options,
        CancellationToken cancellationToken) =>
        transport is QuicAndTcpTransport both
            ? both._translated.FindSaferAsync(current, serverAddress, options, cancellationToken)
            : Task.FromResult<ITransportConnection?>(null);

    private async ValueTask<ITransportListener> ListenOnBothAsync(TransportListenerOptions options, bool isFixed, CancellationToken cancellationToken)
    {
        var quic = await _quic.ListenAsync(options, cancellationToken).ConfigureAwait(false);
        try
        {
            var tcp = await _tcp.ListenAsync(options.At(quic.LocalEndPoint), cancellationToken).ConfigureAwait(false);
            return new JointListener(quic, tcp);
        }
        catch (TransportException e) when (e.Error == TransportError.AddressInUse && isFixed)
        {
            QuicAndTcpLog.TcpPortInUse(_logger, quic.LocalEndPoint, e.Message);
            return quic;
        }
        catch
        {
            await quic.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async ValueTask<ITransportConnection> ConnectByQuicAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        try
        {
            var connection = await _quic.ConnectAsync(options, cancellationToken).ConfigureAwait(false);
            Forget(options.EndPoint);
            return connection;
        }
        catch (TransportException e)
        {
            _withoutQuic.Add(options.EndPoint, e.Error);
            throw;
        }
    }

    private void Forget(EndPoint server)
    {
        if (_withoutQuic.Remove(server))
        {
            QuicAndTcpLog.ReachedByQuicAgain(_logger, server);
        }
    }
}
