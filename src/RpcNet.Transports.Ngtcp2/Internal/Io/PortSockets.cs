using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Opens a socket at a listener's address for each of its loops. The port is shared (SO_REUSEPORT) only while there are several.
/// Each loop closes its own socket. Guarded by the <see cref="LoopGroup"/>.
/// </summary>
internal sealed class PortSockets : IDisposable
{
    private readonly Ngtcp2TransportOptions _options;
    private readonly UdpSocket _first;
    private bool _isFirstTaken;
    private bool _isShared;
    private UdpSocket? _guard;

    /// <exception cref="TransportException">The address can't be bound.</exception>
    public PortSockets(IPEndPoint endPoint, IPacketSink sink, Ngtcp2TransportOptions options)
    {
        _options = options;

        // A stated number of threads must also work where a socket can't be shared after it was bound.
        var isShared = options.FixedIoThreads > 1;
        if (isShared && endPoint.Port != 0)
        {
            UdpSocket.Probe(endPoint, options);
        }

        _first = UdpSocket.Bind(endPoint, sink, options, isShared);
        LocalEndPoint = _first.Local.ToEndPoint();
    }

    public IPEndPoint LocalEndPoint { get; }

    public static TransportException SteeringFailed() => new(TransportError.Internal, "The kernel can't steer packets to several sockets.");

    /// <summary>Returns the socket of the next loop. The kernel numbers the sockets in this order.</summary>
    public UdpSocket Open()
    {
        if (!_isFirstTaken)
        {
            _isFirstTaken = true;
            return _first;
        }

        var isSecond = !_isShared;
        CloseGuard();
        _isShared = true;
        _first.SetShared(true);
        var socket = UdpSocket.Bind(LocalEndPoint, _first.Sink, _options, shared: true);
        _guard = OpenGuard();

        // Without steering, the threads forward most packets to each other. Only a stated number of threads is worth that.
        if (isSecond && !TrySteer([0]) && _options.FollowsLoad)
        {
            socket.Dispose();
            throw SteeringFailed();
        }

        return socket;
    }

    /// <summary>Tells the kernel the socket of each shard. Returns false if the kernel can't steer packets.</summary>
    public bool TrySteer(int[] sockets) => _first.TrySetSteering(PacketSteering.Compile(sockets));

    /// <summary>Only the first socket is left.</summary>
    public void EndSharing()
    {
        _isShared = false;
        _first.SetShared(false);
        CloseGuard();
    }

    public void Dispose()
    {
        CloseGuard();
        if (!_isFirstTaken)
        {
            _first.Dispose();
        }
    }

    private void CloseGuard()
    {
        // A child process that is just starting keeps a copy open, which mustn't refuse the next socket.
        _guard?.SetShared(true);
        _guard?.Dispose();
        _guard = null;
    }

    // Another program of this user could join a shared port by mistake, if it asks to share as msquic does. Linux compares a new socket
    // with the latest IPv4 socket of the port. So the latest one is a guard, which receives nothing and doesn't share.
    private UdpSocket? OpenGuard()
    {
        var address = LocalEndPoint.Address;
        if (address.Equals(IPAddress.IPv6Any) || address.IsIPv4MappedToIPv6)
        {
            address = address.MapToIPv4();
        }

        if (address.AddressFamily != AddressFamily.InterNetwork)
        {
            return null;
        }

        return UdpSocket.TryBindGuard(new IPEndPoint(address, LocalEndPoint.Port), _first.Sink);
    }
}
