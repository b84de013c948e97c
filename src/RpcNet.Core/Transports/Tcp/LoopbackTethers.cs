using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Gives tethers to the clients on this machine if the server has no TCP port. The first one opens a port on the loopback address, which serves
/// nothing else. Thread-safe.
/// </summary>
internal sealed class LoopbackTethers(TransportListenerOptions options, ILoggerFactory? loggers) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private TcpTransportListener? _listener;

    public void OfferTo(ITransportConnection connection)
    {
        if (PeerWatch.Of(connection)?.Tether is { GetAcceptor: null } tether && PauseTolerance.IsWithinMachine(connection))
        {
            tether.GetAcceptor = Listen;
        }
    }

    public ValueTask DisposeAsync() => _listener?.DisposeAsync() ?? default;

    private TetherAcceptor? Listen()
    {
        lock (_gate)
        {
            try
            {
                _listener ??= new TcpTransport(loggers).Listen(options.At(new IPEndPoint(IPAddress.Loopback, 0)), isOnlyForTethers: true);
                return _listener.Tethers;
            }
            catch (Exception e) when (e is TransportException or SocketException)
            {
                // Without a tether, a crash takes longer to notice.
                return null;
            }
        }
    }
}
