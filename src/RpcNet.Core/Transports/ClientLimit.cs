using System.Net;

namespace RpcNet.Transports;

/// <summary>Counts what clients have open. One network (<see cref="PeerNetwork"/>) can have half of the limit.</summary>
internal sealed class ClientLimit(int limit)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, int> _networks = [];
    private int _count;

    private int NetworkLimit => Math.Max(1, limit / 2);

    /// <summary>Counts one more. Returns why there can't be one more, for messages, or null.</summary>
    public string? TryEnter(IPAddress address)
    {
        var network = PeerNetwork.Of(address);
        lock (_gate)
        {
            var same = _networks.GetValueOrDefault(network);
            if (_count >= limit)
            {
                return $"there are {limit} already, which is the limit";
            }

            if (same >= NetworkLimit)
            {
                return $"its address has {NetworkLimit} already, which is half of the limit";
            }

            _networks[network] = same + 1;
            _count++;
            return null;
        }
    }

    /// <summary>Whether the address's network has reached its own limit.</summary>
    public bool IsNetworkFull(IPAddress address)
    {
        lock (_gate)
        {
            return _networks.GetValueOrDefault(PeerNetwork.Of(address)) >= NetworkLimit;
        }
    }

    public void Leave(IPAddress address)
    {
        var network = PeerNetwork.Of(address);
        lock (_gate)
        {
            _count--;
            if (--_networks[network] == 0)
            {
                _networks.Remove(network);
            }
        }
    }
}
