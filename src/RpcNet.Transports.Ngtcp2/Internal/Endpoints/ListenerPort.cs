using System.Buffers;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>A bound socket with its I/O thread, and the connections that receive through it.</summary>
internal sealed partial class ListenerPort : IPacketSink
{
    // Other threads forward at most this many packets. Further ones are dropped, as by a full socket.
    private const int MaxForwarded = 1024;

    private readonly Dictionary<CidKey, Connection> _routes = [];
    private readonly PortGroup _group;
    private readonly int _index;
    private readonly UdpSocket _socket;
    private ListenerShard? _listener;
    private long _forwardedPackets;
    private int _pendingPackets;

    public ListenerPort(
        PortGroup group, int index, IPEndPoint endPoint, Ngtcp2TransportOptions engine, ILogger logger, TimeProvider timeProvider)
    {
        _group = group;
        _index = index;
        _socket = UdpSocket.Bind(endPoint, this, engine, shared: engine.IoThreads > 1);
        try
        {
            LocalEndPoint = _socket.Local.ToEndPoint();
            Loop = new EndpointLoop($"ngtcp2 {LocalEndPoint}", engine, logger, timeProvider, End);
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    public IPEndPoint LocalEndPoint { get; }

    public EndpointLoop Loop { get; }

    /// <summary>Whether its loop is idle and waits for the other loops of the group to end. Guarded by the group.</summary>
    public bool MayEnd { get; set; }

    /// <summary>The number of packets that were forwarded to other threads.</summary>
    public long ForwardedPackets => Interlocked.Read(ref _forwardedPackets);

    /// <summary>The number of packets from other threads that wait to be processed.</summary>
    public int PendingPackets => Volatile.Read(ref _pendingPackets);

    public void Start()
    {
        Loop.Post(() => Loop.AddSocket(_socket));
        Loop.Start();
    }

    /// <summary>Frees everything, instead of <see cref="Start"/>.</summary>
    public void Discard()
    {
        _socket.Dispose();
        Loop.Discard();
    }

    /// <summary>Assigns new connections to this listener.</summary>
    public void Attach(ListenerShard listener) => Loop.Post(() => _listener = listener);

    /// <summary>Stops accepting connections. I/O thread.</summary>
    public void Detach()
    {
        Loop.AssertOwned();
        _listener = null;
    }

    /// <summary>Whether no other listener has connections on the port. I/O thread.</summary>
    public bool ServesOnly(ListenerShard listener) => Loop.ConnectionCount == listener.ConnectionCount;

    public void AddRoute(CidKey id, Connection connection) => _routes[id] = connection;

    public void RemoveRoute(CidKey id) => _routes.Remove(id);

    /// <summary>Changes the first byte of a connection ID, so that the connection's packets reach this port from every socket of the group.</summary>
    public byte Mark(byte random) => PortGroup.Mark(random, _index, _group.Ports.Length);

    public void OnSocketError(int error)
    {
        // The error of an unconnected socket belongs to no connection.
    }

    // The owner's thread looks the connection up again, and handles packets of unknown connections.
    private unsafe void Forward(ListenerPort owner, in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        if (Interlocked.Increment(ref owner._pendingPackets) > MaxForwarded)
        {
            Interlocked.Decrement(ref owner._pendingPackets);
            return;
        }

        Interlocked.Increment(ref _forwardedPackets);
        try
        {
            PostCopy(owner, in local, in remote, ecn, data, length);
        }
        catch (OutOfMemoryException)
        {
            Interlocked.Decrement(ref owner._pendingPackets);
        }
    }

    private static unsafe void PostCopy(ListenerPort owner, in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        var copy = ArrayPool<byte>.Shared.Rent(length);
        new ReadOnlySpan<byte>(data, length).CopyTo(copy);
        var (from, to) = (local, remote);
        owner.Loop.Post(() =>
        {
            Interlocked.Decrement(ref owner._pendingPackets);
            fixed (byte* packet = copy)
            {
                owner.OnPacket(owner._socket, in from, in to, ecn, packet, length);
            }

            ArrayPool<byte>.Shared.Return(copy);
        });
    }

    private bool End(EndpointLoop loop)
    {
        if (!_group.MayEnd(this))
        {
            return false;
        }

        loop.RemoveSocket(_socket);
        return true;
    }
}
