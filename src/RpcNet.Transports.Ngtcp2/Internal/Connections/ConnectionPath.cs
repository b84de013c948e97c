using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The network path of a connection: its socket, the local address and the peer's. It changes when the peer moves, and when a client
/// migrates to another local address (RFC 9000 section 9). Owned by <see cref="Connection"/>; I/O thread only, except for the endpoints.
/// </summary>
internal sealed unsafe class ConnectionPath
{
    // Limits how often a client changes its address while its network comes and goes.
    private const ulong MigrationInterval = 1_000_000_000;

    private readonly Connection _connection;
    private readonly ConnectionOwner _owner;
    private SockAddr _local;
    private SockAddr _remote;
    private ulong _nextMigrationAt;
    private SourceAddress? _source;

    public ConnectionPath(Connection connection, ConnectionOwner owner, UdpSocket? socket, in SockAddr local, in SockAddr remote)
    {
        _connection = connection;
        _owner = owner;
        _local = local;
        _remote = remote;
        OwnSocket = socket;
        LocalEndPoint = local.ToEndPoint();
        RemoteEndPoint = remote.ToEndPoint();
    }

    /// <summary>A client's socket; null for a listener's connection.</summary>
    public UdpSocket? OwnSocket { get; private set; }

    public UdpSocket Socket => OwnSocket ?? _connection.Loop.ListeningSocket!;

    public ref readonly SockAddr Local => ref _local;

    public ref readonly SockAddr Remote => ref _remote;

    /// <summary>The local address. Any thread.</summary>
    public IPEndPoint LocalEndPoint { get; private set; }

    /// <summary>The peer's address. Any thread.</summary>
    public IPEndPoint RemoteEndPoint { get; private set; }

    /// <summary>The largest UDP payload that the path is known to carry. Not once the connection is freed.</summary>
    public int MaxPayload => (int)NgApi.GetPathMaxUdpPayload(_connection.Native.Handle);

    /// <summary>Two addresses in the form that libngtcp2 reads and writes.</summary>
    public static NgPath Of(SockAddr* local, SockAddr* remote) => new()
    {
        Local = new NgAddr { Addr = (byte*)local, AddrLen = local->Length },
        Remote = new NgAddr { Addr = (byte*)remote, AddrLen = remote->Length },
    };

    /// <summary>Sets the addresses that libngtcp2 chose for the last packet of the connection.</summary>
    public void Set(in SockAddr local, in SockAddr remote)
    {
        _local = local;
        _remote = remote;
    }

    /// <summary>The peer has another address, by migration or because a NAT assigned one, and libngtcp2 has validated it.</summary>
    public void OnPeerMoved(in SockAddr remote)
    {
        _remote = remote;
        RemoteEndPoint = remote.ToEndPoint();
    }

    /// <summary>
    /// The socket has reported an error. If nobody listens at the peer's address, a client's handshake ends, and an established
    /// connection doubts its peer. If the local address is gone, as when a machine changes its network, a client migrates.
    /// </summary>
    public void OnSocketError(int error)
    {
        if (_connection.IsServer)
        {
            return;
        }

        if (_connection.State == ConnectionState.Handshaking)
        {
            if (error is LibC.ErrNo_ConnRefused or LibC.ErrNo_HostUnreach or LibC.ErrNo_NetUnreach)
            {
                _connection.Loop.Post(() => EndRefusedHandshake(error));
            }
        }
        else if (_connection.State == ConnectionState.Established && error == LibC.ErrNo_ConnRefused)
        {
            _connection.Watch?.OnUdpRefused();
        }
        else if (_connection.State == ConnectionState.Established && _connection.Loop.Now >= _nextMigrationAt
            && error is LibC.ErrNo_AddrNotAvail or LibC.ErrNo_NetDown or LibC.ErrNo_NetUnreach)
        {
            _nextMigrationAt = _connection.Loop.Now + MigrationInterval;
            _connection.Loop.Post(() => Migrate());
        }
    }

    /// <summary>The peer doesn't answer. A client migrates if its route to the server now has another local address.</summary>
    public void OnSilence()
    {
        _source ??= new SourceAddress(TimeProvider.System);
        if (!_connection.IsServer && _source.FindOther(LocalEndPoint.Address, RemoteEndPoint) is not null)
        {
            _connection.Loop.Post(() => Migrate());
        }
    }

    /// <summary>Moves a client's connection to a new socket with a local address of its own. Must not be called from a callback.</summary>
    /// <returns>
    /// False when the connection isn't established on both sides, when no socket can be opened, and while the peer has given no spare
    /// connection ID.
    /// </returns>
    public bool Migrate()
    {
        var loop = _connection.Loop;
        loop.AssertOwned();
        if (_connection.IsServer || _connection.State != ConnectionState.Established || !_connection.Handshake.IsConfirmed
            || _owner.OpenSocket(_remote.ToEndPoint(), Socket.Sink) is not { } next)
        {
            return false;
        }

        SockAddr local = next.Local, remote = _remote;
        var path = Of(&local, &remote);
        if (NgApi.InitiateImmediateMigration(_connection.Native.Handle, &path, _connection.Native.Clock.Now) != 0)
        {
            next.Dispose();
            return false;
        }

        loop.AddSocket(next);
        loop.RemoveSocket(Socket);
        OwnSocket = next;
        _local = local;
        LocalEndPoint = local.ToEndPoint();
        _connection.Prober.OnMigrated();
        loop.ScheduleWrite(_connection);
        return true;
    }

    private void EndRefusedHandshake(int error)
    {
        if (_connection.State == ConnectionState.Handshaking)
        {
            var cause = error == LibC.ErrNo_ConnRefused ? null : new SocketException((int)SocketError.HostUnreachable);
            _connection.Closer.EndSilently(
                new TransportException(TransportError.ConnectionRefused, $"Nobody listens at {RemoteEndPoint}.", innerException: cause));
        }
    }
}
