using System.Net;
using System.Net.Sockets;

namespace RpcNet.Testing.FaultProxy;

/// <summary>A UDP relay on loopback between clients and one target. It loses, delays or damages datagrams on request.</summary>
/// <remarks>
/// All members may be called concurrently. The proxy uses one socket per client address towards the target, so the target can tell clients
/// apart by port. Each direction has its own seed: the same datagrams in the same order get the same faults.
/// </remarks>
public sealed class UdpFaultProxy : IAsyncDisposable
{
    private const int LargestDatagram = 65535;
    private const int SocketBuffer = 4 << 20;

    private readonly IPEndPoint _target;
    private readonly Socket _front;
    private readonly FaultyDirection _toTarget;
    private readonly FaultyDirection _toClient;
    private readonly Lock _gate = new();
    private readonly Dictionary<SocketAddress, UdpRelay> _relays = [];
    private readonly List<Task> _pumps = [];
    private bool _disposed;

    /// <summary>Binds a loopback port of the target's address family and starts to relay, without faults at first.</summary>
    /// <param name="target">Where clients' datagrams go.</param>
    /// <param name="seed">The seed of all random choices.</param>
    /// <param name="time">The clock for delays and rate limits; null uses the system clock.</param>
    /// <exception cref="SocketException">No port could be bound.</exception>
    public UdpFaultProxy(IPEndPoint target, int seed = 1, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(target);
        _target = target;
        _toTarget = new FaultyDirection(seed, time ?? TimeProvider.System, SendToTarget);
        _toClient = new FaultyDirection(unchecked(seed * 31 + 1), time ?? TimeProvider.System, SendToClient);
        _front = Bind();
        EndPoint = (IPEndPoint)_front.LocalEndPoint!;
        _pumps.Add(PumpClientsAsync());
    }

    /// <summary>The address that clients send to.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>The faults on the way to the target. A change applies from the next datagram on.</summary>
    public UdpFaults ToTarget
    {
        get => _toTarget.Faults;
        set => _toTarget.Faults = value;
    }

    /// <summary>The faults on the way back to the clients. A change applies from the next datagram on.</summary>
    public UdpFaults ToClient
    {
        get => _toClient.Faults;
        set => _toClient.Faults = value;
    }

    /// <summary>What happened to datagrams on the way to the target.</summary>
    internal UdpFaultStatistics ToTargetStatistics => _toTarget.Statistics;

    /// <summary>What happened to datagrams on the way back to the clients.</summary>
    internal UdpFaultStatistics ToClientStatistics => _toClient.Statistics;

    /// <summary>Sets the faults of both directions.</summary>
    public void SetFaults(UdpFaults faults) => ToTarget = ToClient = faults;

    /// <summary>
    /// Gives every client a new source port towards the target, as a NAT does after it has dropped a mapping. Datagrams that the target
    /// still sends to the old ports are lost.
    /// </summary>
    public void Rebind()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            foreach (var relay in _relays.Values)
            {
                var old = relay.Socket;
                relay.Socket = Connect();
                _pumps.Add(PumpTargetAsync(relay, relay.Socket));
                old.Dispose();
            }

            _pumps.RemoveAll(pump => pump.IsCompletedSuccessfully);
        }
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        Task[] pumps;
        lock (_gate)
        {
            if (!_disposed)
            {
                _disposed = true;
                _toTarget.Dispose();
                _toClient.Dispose();
                _front.Dispose();
                foreach (var relay in _relays.Values)
                {
                    relay.Socket.Dispose();
                }
            }

            pumps = [.. _pumps];
        }

        await Task.WhenAll(pumps).ConfigureAwait(false);
    }

    private Socket Bind()
    {
        var socket = new Socket(_target.AddressFamily, SocketType.Dgram, ProtocolType.Udp)
        {
            ReceiveBufferSize = SocketBuffer,
            SendBufferSize = SocketBuffer,
        };
        socket.Bind(new IPEndPoint(_target.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback : IPAddress.Loopback, 0));
        return socket;
    }

    private Socket Connect()
    {
        var socket = Bind();
        socket.Connect(_target);
        return socket;
    }

    private Task PumpClientsAsync()
    {
        var sender = new SocketAddress(_target.AddressFamily);
        return PumpAsync(buffer => _front.ReceiveFromAsync(buffer, SocketFlags.None, sender), () => FindRelay(sender), _toTarget);
    }

    private Task PumpTargetAsync(UdpRelay relay, Socket socket) =>
        PumpAsync(buffer => socket.ReceiveAsync(buffer), () => relay, _toClient);

    private static async Task PumpAsync(
        Func<Memory<byte>, ValueTask<int>> receive, Func<UdpRelay?> findRelay, FaultyDirection direction)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(LargestDatagram, pinned: true);
        while (true)
        {
            int length;
            try
            {
                length = await receive(buffer).ConfigureAwait(false);
            }
            catch (SocketException e) when (IsUnreachable(e))
            {
                continue;
            }
            catch (Exception e) when (IsClosed(e))
            {
                return;
            }

            if (findRelay() is not { } relay)
            {
                return;
            }

            direction.Handle(relay, buffer.AsSpan(0, length));
        }
    }

    private UdpRelay? FindRelay(SocketAddress sender)
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return null;
            }

            if (!_relays.TryGetValue(sender, out var relay))
            {
                var client = new SocketAddress(sender.Family, sender.Size);
                sender.Buffer.Span[..sender.Size].CopyTo(client.Buffer.Span);
                relay = new UdpRelay(client, Connect());
                _relays.Add(client, relay);
                _pumps.Add(PumpTargetAsync(relay, relay.Socket));
            }

            return relay;
        }
    }

    private static void SendToTarget(UdpRelay relay, ReadOnlySpan<byte> datagram)
    {
        try
        {
            relay.Socket.Send(datagram);
        }
        catch (ObjectDisposedException)
        {
            // If the client was just rebound, send through its new socket. If the proxy was disposed, this throws again.
            relay.Socket.Send(datagram);
        }
    }

    private void SendToClient(UdpRelay relay, ReadOnlySpan<byte> datagram) =>
        _front.SendTo(datagram, SocketFlags.None, relay.Client);

    // An ICMP message in response to an earlier datagram.
    private static bool IsUnreachable(SocketException e) =>
        e.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.HostUnreachable;

    private static bool IsClosed(Exception e) =>
        e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted or SocketError.Interrupted };
}
