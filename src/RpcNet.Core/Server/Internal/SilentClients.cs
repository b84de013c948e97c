using System.Net;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>
/// The connections whose clients are silent, oldest first. They count against the server's limit on connections, so they
/// make room for clients that are there. Thread-safe.
/// </summary>
internal sealed class SilentClients
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ITransportConnection, LinkedListNode<ITransportConnection>> _places = [];
    private readonly LinkedList<ITransportConnection> _byAge = [];

    public void Set(ITransportConnection connection, bool isSilent)
    {
        lock (_gate)
        {
            if (_places.Remove(connection, out var place))
            {
                _byAge.Remove(place);
            }

            if (isSilent)
            {
                _places[connection] = _byAge.AddLast(connection);
            }
        }
    }

    /// <summary>Removes and returns the connection that has been silent for longest; null if there's none.</summary>
    /// <param name="neighbor">Null, or an address whose network the client must be in.</param>
    public ITransportConnection? TakeOldest(IPAddress? neighbor)
    {
        var network = neighbor is null ? null : PeerNetwork.Of(neighbor);
        lock (_gate)
        {
            var oldest = _byAge.FirstOrDefault(c => network is null || network.Equals(PeerNetwork.Of(c.RemoteEndPoint.Address)));
            if (oldest is not null)
            {
                Set(oldest, isSilent: false);
            }

            return oldest;
        }
    }
}
