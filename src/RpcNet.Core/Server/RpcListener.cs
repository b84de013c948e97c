using System.Net;
using System.Net.Security;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Server;

/// <summary>Listens on a port and passes each connection to the handler for its application protocol.</summary>
public sealed partial class RpcListener : IAsyncDisposable
{
    private readonly ITransportListener _listener;
    private readonly IEnumerable<IConnectionHandler> _handlers;
    private readonly BackgroundTasks _connections = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly LoopbackTethers _tethers;
    private readonly ILogger _logger;
    private readonly Task _accepting;
    private Task? _disposal;

    private RpcListener(ITransportListener listener, IReadOnlyList<IConnectionHandler> handlers, LoopbackTethers tethers, ILogger logger)
    {
        _listener = listener;
        _handlers = handlers.ToDictionary(static h => h.ApplicationProtocol).Values;
        _tethers = tethers;
        _logger = logger;

        // Handlers must not see the ambient data of the code that starts the listener, such as its Activity.
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            _accepting = AcceptAsync();
        }
    }

    /// <summary>The address that the listener is bound to.</summary>
    public IPEndPoint LocalEndPoint => _listener.LocalEndPoint;

    /// <summary>Completes when the listener stops accepting connections. Fails if this has another reason than disposal.</summary>
    public Task Completion => _accepting;

    /// <summary>Starts to accept connections.</summary>
    /// <param name="transport">The QUIC engine.</param>
    /// <param name="endPoint">The address to listen on.</param>
    /// <param name="tls">The TLS options.</param>
    /// <param name="handlers">A handler for each application protocol.</param>
    /// <param name="configure">Changes the transport's options; null for the defaults.</param>
    /// <param name="loggerFactory">Creates the logger; null for none.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="TransportException">The listener can't be started (see <see cref="ITransport.ListenAsync"/>).</exception>
    public static async Task<RpcListener> StartAsync(
        ITransport transport,
        IPEndPoint endPoint,
        TlsServerOptions tls,
        IReadOnlyList<IConnectionHandler> handlers,
        Func<TransportListenerOptions, TransportListenerOptions>? configure = null,
        ILoggerFactory? loggerFactory = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transport);
        var options = CreateOptions(endPoint, tls, handlers);
        options = configure?.Invoke(options) ?? options;
        options = options.At(options.EndPoint);
        options.DefersIdleTimeout = handlers.Any(static h => h.ApplicationProtocol == RpcProtocol.Alpn);
        var listener = await transport.ListenAsync(options, cancellationToken).ConfigureAwait(false);
        return new RpcListener(listener, handlers, new LoopbackTethers(options, loggerFactory), SafeLogger.Create<RpcListener>(loggerFactory));
    }

    /// <summary>Stops accepting connections, ends their handlers, and closes the port.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_stopping)
        {
            _disposal ??= StopAsync();
        }

        return new ValueTask(_disposal);
    }

    internal static TransportListenerOptions CreateOptions(
        IPEndPoint endPoint, TlsServerOptions tls, IEnumerable<IConnectionHandler> handlers) => new()
        {
            EndPoint = endPoint,
            Tls = tls,
            ApplicationProtocols = [.. handlers.Select(static h => h.ApplicationProtocol)],
            DefaultStreamErrorCode = RpcErrorCode.Cancelled,
            DefaultCloseErrorCode = RpcErrorCode.NoError,
            MaxInboundBidirectionalStreams = CountCallStreams(handlers),
        };

    /// <summary>A client expects as many streams as the server's limit says. With fewer, its calls would wait without a warning.</summary>
    private static int CountCallStreams(IEnumerable<IConnectionHandler> handlers)
    {
        var limits = handlers.OfType<RpcServer>().Select(static server => server.Options.Limits).Append(new RpcLimits());
        return Math.Min(limits.Max(static l => l.CallsPerConnection), ushort.MaxValue);
    }

    private async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connections.WhenDoneAsync().ConfigureAwait(false);
        await _listener.DisposeAsync().ConfigureAwait(false);
        await _tethers.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var connection = await _listener.AcceptAsync(_stopping.Token).ConfigureAwait(false);
                _tethers.OfferTo(connection);
                _connections.Add(Task.Run(() => ServeAsync(connection, _handlers, _logger, _stopping.Token)));
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The listener is being disposed.
        }
    }

    /// <summary>Passes a connection to its handler, and then disposes it.</summary>
    internal static async Task ServeAsync(
        ITransportConnection connection, IEnumerable<IConnectionHandler> handlers, ILogger logger, CancellationToken stopping)
    {
        await using (connection.ConfigureAwait(false))
        {
            if (handlers.FirstOrDefault(h => h.ApplicationProtocol == connection.ApplicationProtocol) is not { } handler)
            {
                LogUnknownProtocol(logger, connection.RemoteEndPoint, connection.ApplicationProtocol);
                await connection.CloseAsync(RpcErrorCode.ApplicationProtocolNotServed, CancellationToken.None).ConfigureAwait(false);
                return;
            }

            try
            {
                await handler.HandleConnectionAsync(connection, stopping).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                LogHandlerFailed(logger, connection.ApplicationProtocol, connection.RemoteEndPoint, e);
                await connection.CloseAsync(RpcErrorCode.InternalError, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    [LoggerMessage(1110, LogLevel.Warning, "Refused a connection from {RemoteEndPoint}: this server doesn't support the protocol {Protocol}")]
    private static partial void LogUnknownProtocol(ILogger logger, IPEndPoint remoteEndPoint, SslApplicationProtocol protocol);

    [LoggerMessage(1111, LogLevel.Error, "Handling a connection from {RemoteEndPoint} with the protocol {Protocol} failed")]
    private static partial void LogHandlerFailed(
        ILogger logger, SslApplicationProtocol protocol, IPEndPoint remoteEndPoint, Exception exception);
}
