using System.Net;
using System.Threading.Channels;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Testing.InMemory;

internal sealed class InMemoryListener(InMemoryTransport transport, TransportListenerOptions options) : ITransportListener
{
    private readonly Channel<TcpConnection> _ready = Channel.CreateBounded<TcpConnection>(options.Backlog);
    private readonly TcpConnections _connections = new(transport.Network.Logger, transport.Time);

    public InMemoryTransport Transport => transport;

    public TransportListenerOptions Options => options;

    public IPEndPoint LocalEndPoint { get; set; } = options.EndPoint;

    public async ValueTask<ITransportConnection> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await _ready.Reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw new TransportException(TransportError.Disposed, $"The listener at {LocalEndPoint} was disposed.");
        }
    }

    /// <summary>Serves the server's end of a handshake. It doesn't throw.</summary>
    public async Task ServeAsync(SecureCarrier carrier)
    {
        try
        {
            var connection = await _connections.AcceptAsync(carrier, options, CancellationToken.None).ConfigureAwait(false);
            if (connection is not null && !_ready.Writer.TryWrite(connection))
            {
                await connection.RefuseAsync().ConfigureAwait(false);
            }
        }
        catch (IOException e)
        {
            InMemoryLog.HandshakeFailed(transport.Network.Logger, carrier.Carrier.RemoteEndPoint, LocalEndPoint, e.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Close();
        while (_ready.Reader.TryRead(out var untaken))
        {
            await untaken.DisposeAsync().ConfigureAwait(false);
        }
    }

    public void Close()
    {
        transport.Network.Unbind(this);
        transport.Remove(this);
        _ready.Writer.TryComplete();
    }
}
