using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>The servers that a call passes over, and what would let it come back to each. All members may be called concurrently.</summary>
internal sealed class TriedServers
{
    private readonly Lock _gate = new();
    private readonly Dictionary<RpcEndpoint, Visit> _visits = [];

    /// <summary>The servers to pass over.</summary>
    public RpcEndpoint[] Excluded
    {
        get
        {
            lock (_gate)
            {
                return [.. _visits.Where(static v => v.Value.IsExcluded).Select(static v => v.Key)];
            }
        }
    }

    /// <summary>Passes over a server from now on.</summary>
    /// <param name="server">The server.</param>
    /// <param name="action">Whether the call may come back when no other server is left.</param>
    /// <param name="reconnectUntil">The timestamp until which the call waits for a new connection to it.</param>
    /// <param name="wasUnavailable">Whether the call didn't reach a service there.</param>
    public void Add(RpcEndpoint server, RetryAction action = RetryAction.OtherServer, long reconnectUntil = long.MaxValue, bool wasUnavailable = false)
    {
        lock (_gate)
        {
            _visits[server] = new Visit { Action = action, ReconnectUntil = reconnectUntil, WasUnavailable = wasUnavailable };
        }
    }

    /// <summary>Passes over a server until its connection is ready or has failed.</summary>
    /// <param name="server">The server.</param>
    /// <param name="connection">Its connection.</param>
    /// <param name="expectedUntil">The timestamp until which the call counts on the connection; null if it doesn't.</param>
    public void AddConnecting(RpcEndpoint server, PendingConnection connection, long? expectedUntil)
    {
        lock (_gate)
        {
            var until = connection.StartedAt is null ? null : _visits.GetValueOrDefault(server)?.ReconnectUntil;
            _visits[server] =
                new Visit { Connecting = connection.Ended, ReconnectUntil = until ?? long.MaxValue, ExpectedUntil = expectedUntil };
        }
    }

    /// <summary>Whether the call has passed over a server whose connection it still counts on.</summary>
    public bool ExpectsConnection(long now)
    {
        lock (_gate)
        {
            return _visits.Values.Any(v => now < v.ExpectedUntil && now < v.ReconnectUntil);
        }
    }

    /// <summary>The connections that the call still waits for.</summary>
    public List<(RpcEndpoint Server, Task Ended)> Connecting(long now)
    {
        lock (_gate)
        {
            return [.. _visits.Where(v => v.Value.Connecting is not null && now < v.Value.ReconnectUntil).Select(static v => (v.Key, v.Value.Connecting!))];
        }
    }

    /// <summary>Allows the servers again whose connection is ready or has failed. Returns whether there were any.</summary>
    public bool AllowConnected() => Allow(static (_, visit) => visit.Connecting is { IsCompleted: true });

    /// <summary>Allows the servers again that the call has left with an action. Returns whether there were any.</summary>
    public bool Allow(RetryAction action) => Allow((_, visit) => visit.Action == action);

    /// <summary>The servers that the call passes over because they were unavailable.</summary>
    public List<RpcEndpoint> Unavailable()
    {
        lock (_gate)
        {
            return [.. _visits.Where(static v => v.Value is { IsExcluded: true, WasUnavailable: true }).Select(static v => v.Key)];
        }
    }

    /// <summary>Allows some servers again. Returns whether there were any.</summary>
    public bool Allow(List<RpcEndpoint> servers) => Allow((server, _) => servers.Contains(server));

    /// <summary>Allows the servers again, except for some and for those that are connecting.</summary>
    public void AllowAllBut(RpcEndpoint[] kept) => Allow((server, visit) => visit.Connecting is null && !kept.Contains(server));

    private bool Allow(Func<RpcEndpoint, Visit, bool> filter)
    {
        lock (_gate)
        {
            var allowed = _visits.Where(v => v.Value.IsExcluded && filter(v.Key, v.Value)).ToList();
            foreach (var (server, visit) in allowed)
            {
                _visits[server] = new Visit { IsExcluded = false, ReconnectUntil = visit.ReconnectUntil };
            }

            return allowed.Count > 0;
        }
    }

    private sealed record Visit
    {
        public bool IsExcluded { get; init; } = true;

        public RetryAction Action { get; init; } = RetryAction.OtherServer;

        public bool WasUnavailable { get; init; }

        public Task? Connecting { get; init; }

        public long? ExpectedUntil { get; init; }

        public required long ReconnectUntil { get; init; }
    }
}
