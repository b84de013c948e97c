using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>Receives the datagrams of a socket, on the I/O thread.</summary>
internal interface IPacketSink
{
    unsafe void OnPacket(UdpSocket socket, in SockAddr local, in SockAddr remote, byte ecn, byte* data, int length);

    /// <summary>A pending socket error, such as the peer's "port unreachable" on a connected socket.</summary>
    void OnSocketError(int error);
}

/// <summary>A non-blocking UDP socket with segmentation offload, ECN and path MTU probing.</summary>
internal sealed unsafe class UdpSocket : IDisposable
{
    private const int ControlLength = 128;
    private const int FullAttempts = 4;
    private const int UnusedInterface = int.MaxValue;

    /// <summary>How long a send waits for space in the kernel's buffer, in nanoseconds.</summary>
    public const int FullWait = 2_000_000;

    private readonly SockAddr _local;
    private int _fd;

    private UdpSocket(int fd, in SockAddr local, bool connected, bool wildcard, IPacketSink sink, bool segmentation)
    {
        _fd = fd;
        _local = local;
        IsConnected = connected;
        IsWildcard = wildcard;
        Sink = sink;
        Segmentation = segmentation;
    }

    public int Fd => _fd;

    public ref readonly SockAddr Local => ref _local;

    public bool IsConnected { get; }

    /// <summary>Whether it is bound to all addresses. Each datagram then tells its destination, and the answer has it as its source.</summary>
    public bool IsWildcard { get; }

    public IPacketSink Sink { get; }

    /// <summary>The loop that reads the socket.</summary>
    public EndpointLoop? Loop { get; set; }

    /// <summary>Whether one system call may send many packets.</summary>
    public bool Segmentation { get; private set; }

    /// <summary>
    /// The number of sends that were dropped because the kernel's buffer was full for <see cref="FullWait"/>. QUIC sends the data again and
    /// slows down.
    /// </summary>
    public long Dropped { get; private set; }

    /// <summary>Throws an exception if the address is in use. Returns the address, with a free port in place of 0.</summary>
    public static IPEndPoint Probe(IPEndPoint endPoint, Ngtcp2TransportOptions options)
    {
        using var probe = Bind(endPoint, sink: null!, options); // No loop reads this socket.
        return new IPEndPoint(endPoint.Address, probe.Local.ToEndPoint().Port);
    }

    /// <param name="endPoint">The address.</param>
    /// <param name="sink">Receives the datagrams.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="shared">Whether other sockets of this user may bind the address too.</param>
    public static UdpSocket Bind(IPEndPoint endPoint, IPacketSink sink, Ngtcp2TransportOptions options, bool shared = false)
    {
        var address = SockAddr.From(endPoint);
        var wildcard = endPoint.Address.Equals(IPAddress.Any) || endPoint.Address.Equals(IPAddress.IPv6Any);
        var fd = Create(address.Family, options);
        try
        {
            if (address.Family == LibC.AfInet6)
            {
                SetOption(fd, LibC.IpProtoIpv6, LibC.Ipv6V6Only, endPoint.Address.Equals(IPAddress.IPv6Any) ? 0 : 1);
            }

            if (shared)
            {
                SetOption(fd, LibC.SolSocket, LibC.SoReusePort, 1);
            }

            Configure(fd, address.Family, wildcard);
            if (LibC.Bind(fd, (byte*)&address, address.Length) != 0)
            {
                throw BindFailed(endPoint, Marshal.GetLastPInvokeError());
            }

            return new UdpSocket(fd, LocalAddress(fd), connected: false, wildcard, sink, options.SegmentationOffload);
        }
        catch
        {
            LibC.Close(fd);
            throw;
        }
    }

    /// <summary>Adds a socket to a shared port that receives nothing and shares with no later socket. Returns null if that fails.</summary>
    public static UdpSocket? TryBindGuard(IPEndPoint endPoint, IPacketSink sink)
    {
        var address = SockAddr.From(endPoint);
        var fd = LibC.Socket(address.Family, LibC.SockDgram | LibC.SockCloseOnExec, 0);
        var guard = new UdpSocket(fd, in address, connected: false, wildcard: false, sink, segmentation: false);
        guard.SetShared(true);
        if (!guard.TryStopReceiving() || LibC.Bind(fd, (byte*)&address, address.Length) != 0)
        {
            guard.Dispose();
            return null;
        }

        guard.SetShared(false);
        return guard;
    }

    public static UdpSocket Connect(IPEndPoint endPoint, IPacketSink sink, Ngtcp2TransportOptions options)
    {
        var address = SockAddr.From(endPoint);
        var fd = Create(address.Family, options);
        try
        {
            Configure(fd, address.Family, wildcard: false);
            if (LibC.Connect(fd, (byte*)&address, address.Length) != 0)
            {
                var error = Marshal.GetLastPInvokeError();
                throw new TransportException(
                    TransportError.ConnectionRefused,
                    $"{endPoint} can't be reached: {Marshal.GetPInvokeErrorMessage(error)}.",
                    innerException: new SocketException((int)SocketError.NetworkUnreachable));
            }

            return new UdpSocket(fd, LocalAddress(fd), connected: true, wildcard: false, sink, options.SegmentationOffload);
        }
        catch
        {
            LibC.Close(fd);
            throw;
        }
    }

    /// <summary>Wraps a connected datagram socket and takes ownership of it.</summary>
    public static UdpSocket FromConnected(int fd, in SockAddr local, IPacketSink sink) =>
        new(fd, in local, connected: true, wildcard: false, sink, segmentation: false);

    /// <summary>Sends packets of <paramref name="segment"/> bytes each, the last one possibly shorter, in one call.</summary>
    /// <returns>0, or the error number that the connection must handle.</returns>
    public int Send(byte* data, int length, int segment, byte ecn, SockAddr* remote, SockAddr* source)
    {
        if (length <= segment)
        {
            return SendOne(data, length, 0, ecn, remote, source);
        }

        if (!Segmentation)
        {
            return SendEach(data, length, segment, ecn, remote, source);
        }

        var result = SendOne(data, length, segment, ecn, remote, source);
        if (result is LibC.ErrNo_Io or LibC.ErrNo_Invalid or LibC.ErrNo_MsgSize)
        {
            // Either the packets exceed the path's MTU, or the device has no checksum offload, or the kernel has no UDP_SEGMENT.
            var wasTooLarge = result == LibC.ErrNo_MsgSize;
            result = SendEach(data, length, segment, ecn, remote, source);
            Segmentation = wasTooLarge || result != 0;
        }

        return result;
    }

    /// <summary>Sets whether further sockets of this user may bind the address.</summary>
    public void SetShared(bool isShared) => SetOption(_fd, LibC.SolSocket, LibC.SoReusePort, isShared ? 1 : 0);

    /// <summary>Ties the socket to an interface that doesn't exist. Before Linux 5.7, that needs a capability.</summary>
    public bool TryStopReceiving()
    {
        // A link-local address has its interface, and would be free for others if the socket left it.
        if (GetInterface() != 0)
        {
            return false;
        }

        SetOption(_fd, LibC.SolSocket, LibC.SoBindToInterfaceIndex, UnusedInterface);
        return GetInterface() == UnusedInterface;
    }

    /// <summary>Sets the program that picks one of the address's sockets for each packet. Returns false if the kernel refuses.</summary>
    public bool TrySetSteering(FilterInstruction[] instructions)
    {
        fixed (FilterInstruction* first = instructions)
        {
            var program = new FilterProgram { Length = (ushort)instructions.Length, Instructions = first };
            return LibC.SetSockOpt(_fd, LibC.SolSocket, LibC.SoAttachReusePortFilter, &program, (uint)sizeof(FilterProgram)) == 0;
        }
    }

    public void Dispose()
    {
        if (_fd >= 0)
        {
            LibC.Close(_fd);
            _fd = -1;
        }
    }

    /// <summary>Returns the index of the socket's interface, 0 if it has none, and null if the kernel doesn't tell.</summary>
    private int? GetInterface()
    {
        int index;
        uint length = sizeof(int);
        return LibC.GetSockOpt(_fd, LibC.SolSocket, LibC.SoBindToInterfaceIndex, &index, &length) == 0 ? index : null;
    }

    private int SendEach(byte* data, int length, int segment, byte ecn, SockAddr* remote, SockAddr* source)
    {
        var result = 0;
        for (var offset = 0; offset < length; offset += segment)
        {
            var error = SendOne(data + offset, Math.Min(segment, length - offset), 0, ecn, remote, source);
            if (error == LibC.ErrNo_MsgSize)
            {
                // The last packet may be small enough.
                result = error;
            }
            else if (error != 0)
            {
                return error;
            }
        }

        return result;
    }

    // The message is filled field by field instead of cleared, for the reason given at SendScheduler.WritePacket.
    [SkipLocalsInit]
    private int SendOne(byte* data, int length, int segment, byte ecn, SockAddr* remote, SockAddr* source)
    {
        var vector = new IoVec { IovBase = data, IovLen = (nuint)length };
        MsgHdr message;
        message.MsgName = null;
        message.MsgNameLen = 0;
        message.MsgIov = &vector;
        message.MsgIovLen = 1;
        message.MsgControl = null;
        message.MsgControlLen = 0;
        message.MsgFlags = 0;
        var family = _local.Family;
        var mapped = false;
        if (!IsConnected && remote is not null)
        {
            message.MsgName = (byte*)remote;
            message.MsgNameLen = remote->Length;
            mapped = remote->IsMappedIPv4;
        }

        var control = stackalloc byte[ControlLength];
        var end = control;
        if (segment != 0)
        {
            var size = (ushort)segment;
            end = Append(end, LibC.SolUdp, LibC.UdpSegment, &size, sizeof(ushort));
        }

        if (ecn != 0)
        {
            int value = ecn;
            end = family == LibC.AfInet6 && !mapped
                ? Append(end, LibC.IpProtoIpv6, LibC.Ipv6TClass, &value, sizeof(int))
                : Append(end, LibC.IpProtoIp, LibC.IpTos, &value, sizeof(int));
        }

        if (IsWildcard && source is not null)
        {
            end = AppendSource(end, source);
        }

        if (end != control)
        {
            message.MsgControl = control;
            message.MsgControlLen = (nuint)(end - control);
        }

        var full = 0;
        while (LibC.SendMsg(_fd, &message, 0) < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error == LibC.ErrNo_Intr)
            {
                continue;
            }

            if (error is LibC.ErrNo_Again or LibC.ErrNo_NoBufs)
            {
                if (error == LibC.ErrNo_Again && WaitForRoom(ref full))
                {
                    continue;
                }

                Dropped++;
                return 0;
            }

            return error;
        }

        return 0;
    }

    // A busy device has space again within this time, while a loss would halve the rate of the connection. The I/O thread couldn't send
    // anything else meanwhile, and received packets wait in the kernel.
    private bool WaitForRoom(ref int attempts)
    {
        if (++attempts > FullAttempts)
        {
            return false;
        }

        var poll = new PollFd { Fd = _fd, Events = LibC.PollOut };
        var timeout = new TimeSpec { TvNsec = FullWait / FullAttempts };
        _ = LibC.PPoll(&poll, 1, &timeout, 0);
        return true;
    }

    private static byte* AppendSource(byte* end, SockAddr* source)
    {
        var bytes = (byte*)source;
        if (source->Family == LibC.AfInet6)
        {
            var info = stackalloc byte[20];
            new ReadOnlySpan<byte>(bytes + 8, 16).CopyTo(new Span<byte>(info, 16));
            return Append(end, LibC.IpProtoIpv6, LibC.Ipv6PktInfo, info, 20);
        }

        var info4 = stackalloc byte[12];
        *(uint*)(info4 + 4) = *(uint*)(bytes + 4);
        return Append(end, LibC.IpProtoIp, LibC.IpPktInfo, info4, 12);
    }

    private static byte* Append(byte* at, int level, int type, void* value, int length)
    {
        var header = (CMsgHdr*)at;
        header->Len = (nuint)(sizeof(CMsgHdr) + length);
        header->Level = level;
        header->Type = type;
        *(ulong*)(at + sizeof(CMsgHdr) + ((length - 1) & ~7)) = 0; // the padding
        Unsafe.CopyBlockUnaligned(at + sizeof(CMsgHdr), value, (uint)length);
        return at + ((sizeof(CMsgHdr) + length + 7) & ~7);
    }

    private static int Create(int family, Ngtcp2TransportOptions options)
    {
        var fd = LibC.Socket(family, LibC.SockDgram | LibC.SockNonBlock | LibC.SockCloseOnExec, 0);
        if (fd < 0)
        {
            throw CreateFailed(Marshal.GetLastPInvokeError());
        }

        // The forced option ignores the system's limit and needs a capability. The other one is capped at the limit.
        SetBuffer(fd, LibC.SoRcvBufForce, LibC.SoRcvBuf, options.SocketBufferSize);
        SetBuffer(fd, LibC.SoSndBufForce, LibC.SoSndBuf, options.SocketBufferSize);
        return fd;
    }

    private static void Configure(int fd, int family, bool wildcard)
    {
        SetOption(fd, LibC.SolUdp, LibC.UdpGro, 1);
        if (family == LibC.AfInet6)
        {
            SetOption(fd, LibC.IpProtoIpv6, LibC.Ipv6MtuDiscover, LibC.PmtuDiscoverProbe);
            SetOption(fd, LibC.IpProtoIpv6, LibC.Ipv6RecvTClass, 1);
            if (wildcard)
            {
                SetOption(fd, LibC.IpProtoIpv6, LibC.Ipv6RecvPktInfo, 1);
            }
        }

        // A dual-stack socket needs the IPv4 options too. An IPv6-only socket rejects them, which is harmless.
        SetOption(fd, LibC.IpProtoIp, LibC.IpMtuDiscover, LibC.PmtuDiscoverProbe);
        SetOption(fd, LibC.IpProtoIp, LibC.IpRecvTos, 1);
        if (wildcard && family == LibC.AfInet)
        {
            SetOption(fd, LibC.IpProtoIp, LibC.IpPktInfo, 1);
        }
    }

    private static void SetBuffer(int fd, int forced, int plain, int size)
    {
        if (LibC.SetSockOpt(fd, LibC.SolSocket, forced, &size, sizeof(int)) != 0)
        {
            SetOption(fd, LibC.SolSocket, plain, size);
        }
    }

    private static void SetOption(int fd, int level, int option, int value) =>
        _ = LibC.SetSockOpt(fd, level, option, &value, sizeof(int));

    private static SockAddr LocalAddress(int fd)
    {
        var local = default(SockAddr);
        uint length = SockAddr.Capacity;
        if (LibC.GetSockName(fd, (byte*)&local, &length) != 0)
        {
            throw new TransportException(TransportError.Internal, "The socket's own address can't be read.");
        }

        local.Length = length;
        return local;
    }

    private static TransportException CreateFailed(int error) => error switch
    {
        LibC.ErrNo_SystemFiles or LibC.ErrNo_ProcessFiles => new TransportException(
            TransportError.Internal,
            "The system refused a UDP socket. Raise the process's limit on open files, or lower IoThreads."),
        _ => new TransportException(
            TransportError.AddressUnavailable, $"A UDP socket can't be created: {Marshal.GetPInvokeErrorMessage(error)}."),
    };

    private static TransportException BindFailed(IPEndPoint endPoint, int error) => error switch
    {
        LibC.ErrNo_AddrInUse => new TransportException(TransportError.AddressInUse, $"The UDP address {endPoint} is in use."),
        LibC.ErrNo_Access => BindErrors.Create("UDP", endPoint, new SocketException((int)SocketError.AccessDenied)),
        _ => new TransportException(
            TransportError.AddressUnavailable, $"The UDP address {endPoint} can't be bound: {Marshal.GetPInvokeErrorMessage(error)}."),
    };
}
