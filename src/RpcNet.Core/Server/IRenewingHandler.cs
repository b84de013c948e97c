using RpcNet.Transports;

namespace RpcNet.Server;

/// <summary>A handler whose clients can move to a new connection without losing calls.</summary>
internal interface IRenewingHandler : IConnectionHandler
{
    /// <summary>Asks a client to make a new connection. The old one is still served.</summary>
    void AskToReconnect(ITransportConnection connection, string reason);
}
