using RpcNet.Framing;
using RpcNet.Memory;

namespace RpcNet.Client.Internal;

/// <summary>
/// The replaced connections of one connector, whose calls are still running. Their streaming calls count toward the limit
/// of the current connection. Going beyond that limit needs <see cref="SpareCalls"/>, as adding a connection does.
/// Otherwise each replacement would start another connection's worth of a backlog.
/// </summary>
/// <remarks>The connector changes it under its lock. Any thread may use the other members.</remarks>
internal sealed class DrainingConnections(MemoryBudget memory)
{
    private volatile ClientConnection[] _connections = [];
    private volatile StreamCalls? _current;

    public IReadOnlyList<ClientConnection> All => _connections;

    public bool IsEmpty => _connections.Length == 0;

    public void Add(ClientConnection connection) => _connections = [.. _connections, connection];

    public void Remove(ClientConnection connection)
    {
        _connections = Array.FindAll(_connections, c => c != connection);
        _current?.AdmitHeldCalls();

        // An idle channel must not keep a closed connection alive.
        if (_current == connection.Streams)
        {
            _current = null;
        }
    }

    /// <summary>Names the connection that takes new calls. Call it before that connection gets a call.</summary>
    public void SetCurrent(ClientConnection connection)
    {
        connection.Streams.Draining = this;
        _current = connection.Streams;
    }

    /// <summary>Call it before all connections close. The end of a draining one must not start calls then.</summary>
    public void StopAdmitting() => _current = null;

    /// <summary>Follows the end of a stream, on the current connection or on a draining one.</summary>
    public void OnStreamEnded()
    {
        if (!IsEmpty)
        {
            _current?.AdmitHeldCalls();
        }
    }

    /// <summary>Returns whether the current connection may take one more streaming call, as far as the draining ones go.</summary>
    /// <param name="current">The streaming calls of the current connection.</param>
    /// <param name="server">The settings of the current connection's server.</param>
    public bool LeaveRoom(int current, PeerSettings server)
    {
        var atClient = 0;
        var atServer = 0;
        foreach (var connection in _connections)
        {
            var calls = connection.Streams.StreamingCount;
            atClient += calls;

            // A server that ends a connection for another reason is usually stopping. Its calls don't load its successor.
            if (connection.GoAwayReason == Faults.MaxAge)
            {
                atServer += calls;
            }
        }

        var limit = server.MaxCallsPerConnection;
        if (atClient == 0 || current + atClient < limit)
        {
            return true;
        }

        return Fits(atClient, SpareCalls.Count(limit, shareOfCalls: 0, memory.ShareOfHeapInUse))
            && Fits(atServer, server.SpareCalls ?? SpareCalls.Unstated);

        // If a side has room for a whole connection, the connection's own limit is enough.
        bool Fits(int draining, int spare)
        {
            var room = Math.Max(limit - draining, spare);
            return room >= limit || current < room;
        }
    }
}
