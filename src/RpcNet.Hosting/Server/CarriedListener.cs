using Microsoft.Extensions.Logging;
using RpcNet.Server;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Server;

/// <summary>Serves the connections that reach the process's own server without its port: through a WebSocket, or at an agent.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class CarriedListener(TcpTransport engine, ILogger logger)
{
    private readonly CancellationTokenSource _closing = new();
    private readonly BackgroundTasks _connections = new();
    private IReadOnlyList<IConnectionHandler> _handlers = [];
    private volatile TransportListenerOptions? _options;

    /// <summary>Runs TLS and the framing over carriers, for the host's clients too.</summary>
    public TcpTransport Engine => engine;

    public void Open(TransportListenerOptions options, IReadOnlyList<IConnectionHandler> handlers)
    {
        _handlers = handlers;
        _options = options;
    }

    /// <summary>Serves one connection until it ends, and disposes the carrier. It doesn't throw.</summary>
    public Task ServeAsync(Carrier carrier)
    {
        // Handlers must not see the ambient data of an HTTP request, such as its user.
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            var serving = Task.Run(() => RunAsync(carrier));
            _connections.Add(serving);
            return serving;
        }
    }

    /// <summary>Ends all connections, and refuses new ones.</summary>
    public void StartClosing() => _closing.Cancel();

    /// <summary>Also waits until the connections have ended.</summary>
    public async Task CloseAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _connections.WhenDoneAsync().ConfigureAwait(false);
    }

    private async Task RunAsync(Carrier carrier)
    {
        using (carrier)
        {
            var connection = _options is null ? null : await engine.AcceptAsync(carrier, _options, _closing.Token).ConfigureAwait(false);
            if (connection is not null)
            {
                await RpcListener.ServeAsync(connection, _handlers, logger, _closing.Token).ConfigureAwait(false);
            }
        }
    }
}
