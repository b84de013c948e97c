using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports;

/// <summary>An open WebSocket, on either side.</summary>
/// <param name="below">The socket below the WebSocket, if nothing else reads it.</param>
internal sealed class WebSocketCarrier(WebSocketBytes bytes, EndPoint? local, EndPoint? remote, Socket? below = null)
    : Carrier(bytes, Sockets.Unmapped(local), Sockets.Unmapped(remote), new TransportPath("websocket"))
{
    public const string SubProtocol = "rpcnet";

    public override Socket? SocketBelow => below ?? base.SocketBelow;

    public override bool HasUnreadData => below is not null && Sockets.HasUnreadData(below);

    public override ValueTask EndWritesAsync() => ((WebSocketBytes)Stream).EndWritesAsync();
}
