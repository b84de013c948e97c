using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Opens a socket at a listener's address for each of its loops. The port is shared (SO_REUSEPORT) only while there are several.
/// Each loop closes its own socket. Guarded by the <see cref="LoopGroup"/>.
/// </summary>
/// <remarks>
/// Another program of this user could join a shared port by mistake, if it asks to share as msquic does. But Linux compares a new
/// socket only with the first one in the port's list. So the list starts with a guard: a socket that doesn't share, and receives
/// nothing. Linux adds shared IPv6 sockets at the end of the list, and all others at the start. So the guard of an IPv6 address is
/// its oldest socket, and the guard of an IPv4 address is its newest socket.
/// </remarks>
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
        var isShared = options.IoThreads > 1;
        if (isShared)
        {
            // A shared socket could join another program's port, even if Linux chooses the port.
            endPoint = UdpSocket.Probe(endPoint, options);
        }

        _first = UdpSocket.Bind(endPoint, sink, options, isShared);
        LocalEndPoint = _first.Local.ToEndPoint();
        if (options.MaxIoThreads > 1 && !IsIPv4 && _first.TryStopReceiving())
        {
            _guard = _first;
            _first = BindBehind(_guard);
        }
    }

    public IPEndPoint LocalEndPoint { get; }

    private bool IsIPv4 => LocalEndPoint.AddressFamily == AddressFamily.InterNetwork;

    public static TransportException SteeringFailed() => new(TransportError.Internal, "The kernel can't steer packets to several sockets.");

    /// <summary>Returns the socket of the next loop. The kernel numbers the sockets in this order.</summary>
    /// <exception cref="TransportException">The port can't be shared. The caller must go back to one socket.</exception>
    public UdpSocket Open()
    {
        if (!_isFirstTaken)
        {
            _isFirstTaken = true;
            return _first;
        }

        var isSecond = !_isShared;
        _isShared = true;
        _first.SetShared(true);
        var socket = BindShared(_first.Sink);
        if (IsIPv4)
        {
            CloseGuard();
            _guard = UdpSocket.TryBindGuard(LocalEndPoint, _first.Sink);
        }

        // Without steering, the threads forward most packets to each other. Only a stated number of threads is worth that.
        if (isSecond && !TrySteer([0]) && _options.FollowsLoad)
        {
            socket.Dispose();
            throw SteeringFailed();
        }

        if (_guard is null && _options.FollowsLoad)
        {
            socket.Dispose();
            throw new TransportException(TransportError.Internal, "The kernel can't keep other programs from a shared port.");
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
        if (IsIPv4)
        {
            CloseGuard();
        }
    }

    public void Dispose()
    {
        CloseGuard();
        if (!_isFirstTaken)
        {
            _first.Dispose();
        }
    }

    /// <summary>Binds the first socket that receives. If that fails, it closes the guard.</summary>
    private UdpSocket BindBehind(UdpSocket guard)
    {
        try
        {
            var socket = BindShared(guard.Sink);
            socket.SetShared(false);
            return socket;
        }
        catch
        {
            CloseGuard();
            throw;
        }
    }

    private UdpSocket BindShared(IPacketSink sink)
    {
        _guard?.SetShared(true);
        try
        {
            return UdpSocket.Bind(LocalEndPoint, sink, _options, shared: true);
        }
        finally
        {
            _guard?.SetShared(false);
        }
    }

    private void CloseGuard()
    {
        // A child process that is just starting keeps a copy open, which mustn't refuse the next socket.
        _guard?.SetShared(true);
        _guard?.Dispose();
        _guard = null;
    }
}
