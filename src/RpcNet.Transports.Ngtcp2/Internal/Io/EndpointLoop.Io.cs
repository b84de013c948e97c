using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

internal sealed unsafe partial class EndpointLoop
{
    private const int Batch = 8;
    private const int MessageBuffer = 65536;
    private const int ControlBuffer = 128;
    private const int MaxEvents = 64;
    private const int MaxPolls = 2000;

    // Enough to empty a socket's buffer.
    private const int CatchUpRounds = 1024;

    /// <summary>The largest UDP payload. It limits a segmented send too.</summary>
    public const int SendBufferLength = 65507;

    private readonly Dictionary<int, UdpSocket> _socketsByFd = [];
    private readonly byte* _receiveData = (byte*)NativeMemory.Alloc(Batch * MessageBuffer);
    private readonly byte* _receiveControl = (byte*)NativeMemory.AllocZeroed(Batch * ControlBuffer);
    private readonly SockAddr* _receiveNames = (SockAddr*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(SockAddr));
    private readonly MMsgHdr* _messages = (MMsgHdr*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(MMsgHdr));
    private readonly IoVec* _vectors = (IoVec*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(IoVec));
    private readonly byte* _events = (byte*)NativeMemory.AllocZeroed(MaxEvents * 16);
    private int _pollFd;
    private bool _readable;
    private bool _busy;
    private PollingBackoff _polling;

    /// <summary>The buffer in which a connection writes the packets of one send.</summary>
    public byte* SendBuffer { get; } = (byte*)NativeMemory.Alloc(SendBufferLength);

    private static int EventSize => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    public void AddSocket(UdpSocket socket)
    {
        AssertOwned();
        _sockets.EnsureCapacity(_sockets.Count + 1);
        _socketsByFd.EnsureCapacity(_sockets.Capacity);
        EpollChange(LibC.EpollAdd, socket.Fd);
        _sockets.Add(socket);
        _socketsByFd.Add(socket.Fd, socket);
        socket.Loop = this;
    }

    public void RemoveSocket(UdpSocket socket)
    {
        StopReading(socket);
        socket.Dispose();
    }

    private void StopReading(UdpSocket socket)
    {
        AssertOwned();
        if (_socketsByFd.Remove(socket.Fd))
        {
            _sockets.Remove(socket);
            EpollChange(LibC.EpollDelete, socket.Fd);
            socket.Loop = null;
        }
    }

    private void Wake()
    {
        if (Volatile.Read(ref _sleepState) != Awake && Interlocked.Exchange(ref _sleepState, Awake) != Awake)
        {
            WakeNow();
        }
    }

    /// <summary>Makes the I/O thread take another turn. Any thread.</summary>
    public void WakeNow()
    {
        ulong one = 1;
        try
        {
            _ = LibC.Write(_eventHandle, &one, sizeof(ulong));
        }
        catch (ObjectDisposedException)
        {
            // The loop has ended.
        }
    }

    // After this, other threads do the loop's work. Work that was queued before is found here.
    private void PrepareSleep()
    {
        _pollFd = _sockets.Count == 1 ? _sockets[0].Fd : _epollFd;
        _sleepsUntil = 0;
        if (_writes.Count > 0 || _thread.HasCalls)
        {
            return;
        }

        _sleepsUntil = _timers.Earliest;
        Interlocked.Exchange(ref _sleepState, Asleep);
        if (Volatile.Read(ref _ready) is not null || !_commands.IsEmpty)
        {
            Interlocked.Exchange(ref _sleepState, Awake);
            _sleepsUntil = 0;
        }
    }

    private void Sleep()
    {
        var until = _sleepsUntil;

        // A single socket is polled directly, several through epoll.
        var fds = stackalloc PollFd[2];
        fds[0] = new PollFd { Fd = _eventFd, Events = LibC.PollIn };
        fds[1] = new PollFd { Fd = _pollFd, Events = LibC.PollIn };
        var ready = _busy && until != 0 && _busyPoll > 0 && _polling.ShouldPoll() ? Poll(fds, until) : 0;
        if (ready == 0)
        {
            var timeout = TimeUntil(until);
            ready = LibC.PPoll(fds, 2, &timeout, 0);
        }

        _busy = false;
        Interlocked.Exchange(ref _sleepState, Awake);
        if (ready <= 0)
        {
            return;
        }

        _readable = fds[1].REvents != 0;
        if (fds[0].REvents != 0)
        {
            ulong count;
            _ = LibC.Read(_eventFd, &count, sizeof(ulong));
        }
    }

    private TimeSpec TimeUntil(ulong time)
    {
        const ulong Second = 1_000_000_000;
        var now = time is 0 or ulong.MaxValue ? 0 : Clock.Read();
        var wait = time == ulong.MaxValue ? 3600 * Second : time > now ? time - now : 0;
        return new TimeSpec { TvSec = (long)(wait / Second), TvNsec = (long)(wait % Second) };
    }

    // Sleeping and waking up takes longer than a round trip on a short path, so poll for a moment first. It doesn't yield: on a busy machine
    // that gives away a whole time slice. The number of rounds is limited too, since a test may control the clock.
    private int Poll(PollFd* fds, ulong until)
    {
        var noWait = default(TimeSpec);
        var now = Clock.Read();
        var end = Math.Min(until, now + _busyPoll);
        for (var polls = 0; now < end && polls < MaxPolls; polls++)
        {
            var ready = LibC.PPoll(fds, 2, &noWait, 0);
            if (ready != 0)
            {
                _polling.OnPolled(hasReceived: true);
                return ready;
            }

            now = Clock.Read();
        }

        _polling.OnPolled(hasReceived: false);
        return 0;
    }

    // If this thread was delayed for longer than the idle timeout, the peers' packets wait in the kernel. They must be read before the
    // timers expire, or the peers would be considered silent.
    private void CatchUp()
    {
        for (var round = 0; round < CatchUpRounds; round++)
        {
            _readable = true;
            if (!ReceiveReady())
            {
                return;
            }
        }
    }

    /// <summary>Receives once from each readable socket. Returns false if there was none.</summary>
    private bool ReceiveReady()
    {
        if (!_readable)
        {
            return false;
        }

        _readable = false;
        if (_sockets.Count == 1)
        {
            return Receive(_sockets[0]);
        }

        var count = LibC.EpollWait(_epollFd, _events, MaxEvents, 0);
        for (var i = 0; i < count; i++)
        {
            var fd = *(int*)(_events + (i * EventSize) + (EventSize == 12 ? 4 : 8));
            if (_socketsByFd.TryGetValue(fd, out var socket))
            {
                Receive(socket);
            }
        }

        return count > 0;
    }

    // Sets the fields that receiving doesn't change.
    private void PrepareMessages()
    {
        for (var i = 0; i < Batch; i++)
        {
            _vectors[i] = new IoVec { IovBase = _receiveData + (i * MessageBuffer), IovLen = MessageBuffer };
            _messages[i].Hdr = new MsgHdr { MsgIov = _vectors + i, MsgIovLen = 1, MsgControl = _receiveControl + (i * ControlBuffer) };
        }
    }

    private bool Receive(UdpSocket socket)
    {
        for (var i = 0; i < Batch; i++)
        {
            ref var header = ref _messages[i].Hdr;
            header.MsgName = socket.IsConnected ? null : (byte*)(_receiveNames + i);
            header.MsgNameLen = socket.IsConnected ? 0 : (uint)SockAddr.Capacity;
            header.MsgControlLen = ControlBuffer;
        }

        var count = LibC.RecvMMsg(socket.Fd, _messages, Batch, 0, null);
        if (count < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error is not (LibC.ErrNo_Again or LibC.ErrNo_Intr))
            {
                try
                {
                    socket.Sink.OnSocketError(error);
                }
                catch (OutOfMemoryException)
                {
                    // The next packet causes the error again.
                }
            }

            return false;
        }

        // Packets that waited in the kernel while this thread was delayed count as received now.
        Now = Clock.Read();
        for (var i = 0; i < count && socket.Fd >= 0; i++)
        {
            Deliver(socket, i);
        }

        return count > 0;
    }

    private void Deliver(UdpSocket socket, int index)
    {
        var length = (int)_messages[index].Len;
        var segment = length;
        byte ecn = 0;
        SockAddr arrived;
        scoped ref readonly var local = ref socket.Local;
        ref var header = ref _messages[index].Hdr;
        var end = header.MsgControl + header.MsgControlLen;
        for (var at = header.MsgControl; at + sizeof(CMsgHdr) <= end;)
        {
            var control = (CMsgHdr*)at;
            var value = at + sizeof(CMsgHdr);
            switch ((control->Level, control->Type))
            {
                case (LibC.SolUdp, LibC.UdpGro):
                    segment = *(int*)value;
                    break;
                case (LibC.IpProtoIp, LibC.IpTos):
                case (LibC.IpProtoIpv6, LibC.Ipv6TClass):
                    ecn = (byte)(*value & 3);
                    break;
                case (LibC.IpProtoIp, LibC.IpPktInfo):
                    arrived = local.WithAddress(new ReadOnlySpan<byte>(value + 8, 4));
                    local = ref arrived;
                    break;
                case (LibC.IpProtoIpv6, LibC.Ipv6PktInfo):
                    arrived = local.WithAddress(new ReadOnlySpan<byte>(value, 16));
                    local = ref arrived;
                    break;
                default:
                    break;
            }

            at += ((int)control->Len + 7) & ~7;
            if (control->Len < (nuint)sizeof(CMsgHdr))
            {
                break;
            }
        }

        ref var remote = ref _receiveNames[index];
        remote.Length = header.MsgNameLen;
        if (segment <= 0)
        {
            segment = length;
        }

        var data = _receiveData + (index * MessageBuffer);
        for (var offset = 0; offset < length && socket.Fd >= 0; offset += segment)
        {
            try
            {
                socket.Sink.OnPacket(socket, in local, in remote, ecn, data + offset, Math.Min(segment, length - offset));
            }
            catch (OutOfMemoryException)
            {
                // The packet hasn't reached a connection. It's lost, and the peer sends its content again.
            }
        }
    }

    private void EpollChange(int operation, int fd)
    {
        var change = stackalloc byte[16];
        *(uint*)change = LibC.EpollIn;
        *(int*)(change + (EventSize == 12 ? 4 : 8)) = fd;
        Check(LibC.EpollControl(_epollFd, operation, fd, change));
    }

    private void FreeBuffers()
    {
        NativeMemory.Free(_receiveData);
        NativeMemory.Free(_receiveControl);
        NativeMemory.Free(_receiveNames);
        NativeMemory.Free(_messages);
        NativeMemory.Free(_vectors);
        NativeMemory.Free(_events);
        NativeMemory.Free(SendBuffer);
    }
}
