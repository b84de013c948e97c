using System.Buffers;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>
/// A bound address with its I/O threads, which passes each packet to its shard. It serves one listener at a time. After the listener is
/// disposed, it keeps serving the accepted connections, and a new listener of this process can take over the address.
/// </summary>
internal sealed class ListenerPort : IPacketSink
{
    // What a forwarded packet takes beside its bytes.
    private const int ForwardingOverhead = 256;

    private static readonly Lock s_gate = new();
    private static readonly Dictionary<IPEndPoint, ListenerPort> s_ports = [];

    private readonly int _maxPendingBytes;
    private readonly PortSockets _sockets;
    private volatile Listener? _listener;
    private bool _isClaimed = true;
    private int _connections;
    private long _forwardedPackets;
    private long _pendingBytes;

    private ListenerPort(IPEndPoint endPoint, Ngtcp2TransportOptions engine, ILogger logger, TimeProvider timeProvider)
    {
        _maxPendingBytes = engine.SocketBufferSize;
        _sockets = new PortSockets(endPoint, this, engine);
        LocalEndPoint = _sockets.LocalEndPoint;
        Loops = new LoopGroup(LocalEndPoint.ToString(), engine, logger, timeProvider);
        UdpSocket? socket = null;
        try
        {
            if (engine.ThreadCount > 1)
            {
                Share(engine, logger);
            }

            while ((socket = _sockets.Take()) is not null)
            {
                StartLoop(socket, engine);
            }

            // The threads are running already.
            ListenerShard[] shards = [.. Loops.All.Select(loop => new ListenerShard(loop, this))];
            Interlocked.MemoryBarrier();
            Shards = shards;
        }
        catch
        {
            socket?.Dispose();
            _sockets.Dispose();
            Loops.Stop();
            throw;
        }
    }

    public IPEndPoint LocalEndPoint { get; }

    public LoopGroup Loops { get; }

    public ListenerShard[] Shards { get; } = [];

    /// <summary>The listener that gets new connections; null if there is none.</summary>
    public Listener? Listener
    {
        get => _listener;
        set => _listener = value;
    }

    /// <summary>The number of packets that arrived on another thread than their shard's.</summary>
    public long ForwardedPackets => Interlocked.Read(ref _forwardedPackets);

    /// <summary>The size of the forwarded packets that wait to be processed.</summary>
    public long PendingBytes => Interlocked.Read(ref _pendingBytes);

    /// <summary>Binds the address, or takes it over from a disposed listener whose connections are still open.</summary>
    public static ListenerPort Claim(IPEndPoint endPoint, Ngtcp2TransportOptions engine, ILogger logger, TimeProvider timeProvider)
    {
        lock (s_gate)
        {
            if (s_ports.TryGetValue(endPoint, out var port) && !port._isClaimed)
            {
                port._isClaimed = true;
                return port;
            }

            port = new ListenerPort(endPoint, engine, logger, timeProvider);
            s_ports.Add(port.LocalEndPoint, port);
            return port;
        }
    }

    /// <summary>The listener is disposed. If no connection is left, the task completes once the sockets are closed.</summary>
    public Task ReleaseAsync()
    {
        lock (s_gate)
        {
            _isClaimed = false;
            return StopIfUnused() ? Loops.WaitForEndAsync() : Task.CompletedTask;
        }
    }

    public void OnConnectionStarted() => Interlocked.Increment(ref _connections);

    public void OnConnectionFreed()
    {
        if (Interlocked.Decrement(ref _connections) == 0)
        {
            lock (s_gate)
            {
                StopIfUnused();
            }
        }
    }

    public unsafe void OnPacket(UdpSocket socket, in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length)
    {
        var shards = Shards;
        if (shards.Length == 0)
        {
            return;
        }

        var packet = new ReadOnlySpan<byte>(data, length);
        var shard = shards[PacketSteering.ShardOf(packet, shards.Length)];
        if (socket.Loop == shard.Loop)
        {
            shard.OnPacket(in local, in remote, ecn, data, length);
        }
        else if (PendingBytes < _maxPendingBytes)
        {
            // The kernel may have joined the packets of several connections. Those beyond the limit are dropped.
            Forward(shard, local, remote, ecn, packet);
        }
    }

    public void OnSocketError(int error)
    {
        // The error of an unconnected socket belongs to no connection.
    }

    private void Share(Ngtcp2TransportOptions engine, ILogger logger)
    {
        try
        {
            _sockets.Share();
        }
        catch (TransportException e) when (engine.IoThreads == 0)
        {
            Ngtcp2Log.ThreadsUnavailable(logger, threads: 1, e.Message);
        }
    }

    private void StartLoop(UdpSocket socket, Ngtcp2TransportOptions engine)
    {
        try
        {
            Loops.StartLoop(socket);
        }
        catch (Exception e) when (Loops.All.Count > 0 && e is TransportException or OutOfMemoryException or ThreadStartException)
        {
            // .NET reports a lack of threads or descriptors as a lack of memory.
            throw new TransportException(
                TransportError.Internal,
                $"The system refused I/O thread {Loops.All.Count + 1} of {engine.ThreadCount} for {LocalEndPoint}. Raise the "
                + $"process's limits on open files and threads, or lower {nameof(engine.IoThreads)}.",
                innerException: e);
        }
    }

    private unsafe void Forward(ListenerShard shard, SockAddr local, SockAddr remote, byte ecn, ReadOnlySpan<byte> packet)
    {
        var length = packet.Length;
        var copy = ArrayPool<byte>.Shared.Rent(length);
        var cost = copy.Length + ForwardingOverhead;
        packet.CopyTo(copy);
        shard.Loop.Post(() =>
        {
            Interlocked.Add(ref _pendingBytes, -cost);
            fixed (byte* data = copy)
            {
                shard.OnPacket(in local, in remote, ecn, data, length);
            }

            ArrayPool<byte>.Shared.Return(copy);
        });
        Interlocked.Add(ref _pendingBytes, cost);
        Interlocked.Increment(ref _forwardedPackets);
    }

    private bool StopIfUnused()
    {
        if (_isClaimed || Volatile.Read(ref _connections) > 0)
        {
            return false;
        }

        if (s_ports.GetValueOrDefault(LocalEndPoint) == this)
        {
            s_ports.Remove(LocalEndPoint);
        }

        _sockets.Dispose();
        Loops.Stop();
        return true;
    }
}
