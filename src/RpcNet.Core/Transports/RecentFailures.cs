using System.Collections.Concurrent;
using System.Net;

namespace RpcNet.Transports;

/// <summary>Remembers for a while at which servers a way of connecting has failed. Thread-safe.</summary>
internal sealed class RecentFailures(TimeProvider time, TimeSpan memory)
{
    private const int MaxServers = 4096;

    private readonly ConcurrentDictionary<EndPoint, (TransportError Failure, long Until)> _servers = [];

    /// <returns>Why it has failed; null if it may work.</returns>
    public TransportError? Find(EndPoint server) =>
        _servers.TryGetValue(server, out var known) && time.GetTimestamp() < known.Until ? known.Failure : null;

    /// <returns>Whether the server was known already.</returns>
    public bool Add(EndPoint server, TransportError failure)
    {
        if (_servers.Count >= MaxServers)
        {
            _servers.Clear();
        }

        var isKnown = _servers.ContainsKey(server);
        _servers[server] = (failure, time.GetTimestamp() + (long)(memory.TotalSeconds * time.TimestampFrequency));
        return isKnown;
    }

    /// <returns>Whether the server was known.</returns>
    public bool Remove(EndPoint server) => _servers.TryRemove(server, out _);
}
