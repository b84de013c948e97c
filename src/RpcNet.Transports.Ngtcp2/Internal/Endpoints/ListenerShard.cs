using System.Net;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;
using RpcNet.Transports.Ngtcp2.Internal.Tls;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>The connections of a listener on one I/O thread. That thread calls it, except for the methods that return a task.</summary>
internal sealed class ListenerShard : ConnectionOwner
{
    private readonly Listener _listener;
    private readonly ListenerPort _port;
    private readonly HashSet<Connection> _connections = [];
    private readonly Dictionary<Connection, IPAddress> _proven = [];
    private readonly ClientLimit _provenLimit;

    public ListenerShard(Listener listener, ListenerPort port)
    {
        _listener = listener;
        _port = port;
        _provenLimit = new ClientLimit(listener.Engine.MaxHalfOpenConnections);
        port.Attach(this);
    }

    public TransportListenerOptions Options => _listener.Options;

    public Ngtcp2TransportOptions Engine => _listener.Engine;

    public TicketKeys? TicketKeys => _listener.TicketKeys;

    public override ReadOnlySpan<byte> ResetKey => _listener.Secret;

    /// <summary>The number of handshakes in progress.</summary>
    public int HalfOpen { get; set; }

    /// <summary>The recently failed handshakes.</summary>
    public FailedHandshakes Failed { get; } = new();

    /// <summary>The number of connections that wait to be accepted by the application.</summary>
    public int Waiting => _listener.Accepted.Count;

    /// <summary>The number of connections that are not freed.</summary>
    public int ConnectionCount => _connections.Count;

    public void Add(Connection connection) => _connections.Add(connection);

    /// <summary>
    /// Counts a handshake of a client that has proved its address. One address can have half of the handshakes in progress. Others aren't
    /// counted by address: whoever forges one could lock out its owner.
    /// </summary>
    /// <returns>Whether the handshake can begin.</returns>
    public bool TryBegin(IPAddress client) => _provenLimit.TryEnter(client) is null;

    public void Begin(Connection connection, IPAddress client) => _proven.Add(connection, client);

    public void Cancel(IPAddress client) => _provenLimit.Leave(client);

    public override unsafe void NewId(NgCid* id)
    {
        base.NewId(id);
        id->Data[0] = _port.Mark(id->Data[0]);
    }

    public override void AddRoute(CidKey id, Connection connection) => _port.AddRoute(id, connection);

    public override void RemoveRoute(CidKey id) => _port.RemoveRoute(id);

    public override bool OnEstablished(Connection connection) => _listener.Accepted.TryAdd(connection, Options.Backlog);

    public override void OnHandshakeEnded(Connection connection)
    {
        HalfOpen--;
        if (_proven.Remove(connection, out var client))
        {
            _provenLimit.Leave(client);
        }
    }

    public override void OnFinished(Connection connection, TransportException reason, bool wasEstablished)
    {
        if (wasEstablished || _listener.IsDisposed)
        {
            return;
        }

        var log = Failed.Add(_port.Loop.Now, out var unlogged);
        if (unlogged > 0)
        {
            Ngtcp2Log.MoreHandshakesFailed(_listener.Logger, unlogged, _listener.LocalEndPoint);
        }

        if (log && reason.Error == TransportError.AuthenticationFailed)
        {
            Ngtcp2Log.AuthenticationFailed(_listener.Logger, connection.RemoteEndPoint, reason.Message);
        }
        else if (log)
        {
            Ngtcp2Log.HandshakeFailed(_listener.Logger, connection.RemoteEndPoint, reason.Message);
        }
    }

    public override void OnFreed(Connection connection, UdpSocket socket) => _connections.Remove(connection);

    public override unsafe int WriteAddressToken(byte* token, in SockAddr remote)
    {
        if (Engine.AddressTokenLifetime == TimeSpan.Zero)
        {
            return 0;
        }

        fixed (byte* secret = _listener.Secret)
        fixed (SockAddr* address = &remote)
        {
            var length = NgCrypto.GenerateRegularToken(
                token, secret, (nuint)_listener.Secret.Length, (byte*)address, address->Length, _port.Loop.WallClock());
            return (int)Math.Max(length, 0);
        }
    }

    public void LogAcceptFailure(SockAddr remote, Exception e) => Ngtcp2Log.AcceptFailed(_listener.Logger, remote.ToEndPoint(), e);

    /// <summary>Stops accepting and closes the connections that the application doesn't have. Any thread.</summary>
    /// <returns>Whether no open connection is left on the port.</returns>
    public Task<bool> CloseAsync(IReadOnlyList<Connection> untaken) => OnLoopAsync(() =>
    {
        _port.Detach();
        foreach (var connection in untaken)
        {
            if (connection.Loop == _port.Loop)
            {
                connection.Closer.CloseWithApplicationCode(Failures.Disposed("The listener"), Options.DefaultCloseErrorCode);
            }
        }

        var live = false;
        foreach (var connection in _connections.ToArray())
        {
            if (connection.IsEstablished)
            {
                live |= connection.IsLive;
            }
            else
            {
                connection.Closer.CloseWithTransportCode(Failures.Disposed("The listener"), QuicError.ConnectionRefused);
            }
        }

        return !live && _port.ServesOnly(this);
    });

    /// <summary>Frees the remaining connections. Any thread.</summary>
    public Task AbandonAsync() => OnLoopAsync(() =>
    {
        foreach (var connection in _connections.ToArray())
        {
            // Late packets are not awaited, since the socket closes.
            connection.Closer.CloseWithApplicationCode(Failures.Disposed("The listener"), Options.DefaultCloseErrorCode);
            connection.Free();
        }

        return true;
    });

    private Task<bool> OnLoopAsync(Func<bool> work)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _port.Loop.Post(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (OutOfMemoryException e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }
}
