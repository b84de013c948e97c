using System.Net.Sockets;

namespace RpcNet.Transports.Tcp;

/// <summary>A connected TCP socket.</summary>
internal sealed class SocketCarrier(Socket socket) : Carrier(
    new NetworkStream(socket, ownsSocket: true),
    Sockets.Unmapped(socket.LocalEndPoint),
    Sockets.Unmapped(socket.RemoteEndPoint),
    TransportPath.Tcp)
{
    public override Socket SocketBelow => socket;

    public override TcpProgress Progress => TcpProgress.Of(socket);

    public override bool HasUnreadData => Sockets.HasUnreadData(socket);

    public override ValueTask EndWritesAsync()
    {
        socket.Shutdown(SocketShutdown.Send);
        return default;
    }

    public override void Reset() => socket.Close(timeout: 0);

    // Disposing the stream would shut the socket down first.
    public override void Dispose()
    {
        socket.Dispose();
        base.Dispose();
    }
}
