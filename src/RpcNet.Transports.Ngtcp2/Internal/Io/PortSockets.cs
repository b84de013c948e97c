using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Opens a socket at a listener's address for each of its loops. If there are several, they share the port
/// (SO_REUSEPORT). Each loop closes the socket that it has taken.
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
    private readonly Queue<UdpSocket> _untaken = new();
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

        var first = UdpSocket.Bind(endPoint, sink, options, isShared);
        LocalEndPoint = first.Local.ToEndPoint();
        if (options.ThreadCount > 1 && !IsIPv4 && first.TryStopReceiving())
        {
            _guard = first;
            first = BindBehind(_guard);
        }

        _untaken.Enqueue(first);
    }

    public IPEndPoint LocalEndPoint { get; }

    private bool IsIPv4 => LocalEndPoint.AddressFamily == AddressFamily.InterNetwork;

    /// <summary>Opens the sockets of the further loops. The kernel numbers the sockets in this order.</summary>
    /// <exception cref="TransportException">The port can't be shared. Only the first socket is left.</exception>
    public void Share()
    {
        var first = _untaken.Peek();
        try
        {
            first.SetShared(true);
            while (_untaken.Count < _options.ThreadCount)
            {
                _untaken.Enqueue(BindShared(first.Sink));
            }

            if (IsIPv4)
            {
                _guard = UdpSocket.TryBindGuard(LocalEndPoint, first.Sink);
            }

            // Without steering, the threads forward most packets to each other. Only a stated number is worth that.
            var isSteered = first.TrySetSteering(PacketSteering.Compile(_untaken.Count));
            if (_options.IoThreads == 0 && (!isSteered || _guard is null))
            {
                throw new TransportException(
                    TransportError.Internal, "The kernel can't steer packets to several sockets, or can't keep other programs from them.");
            }
        }
        catch (TransportException)
        {
            EndSharing();
            throw;
        }
    }

    /// <summary>Returns the socket of the next loop, or null if all are taken.</summary>
    public UdpSocket? Take() => _untaken.TryDequeue(out var socket) ? socket : null;

    public void Dispose()
    {
        CloseGuard();
        while (Take() is { } socket)
        {
            socket.Dispose();
        }
    }

    private void EndSharing()
    {
        var first = _untaken.Dequeue();
        while (Take() is { } further)
        {
            further.Dispose();
        }

        _untaken.Enqueue(first);
        first.SetShared(false);
        if (IsIPv4)
        {
            CloseGuard();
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
