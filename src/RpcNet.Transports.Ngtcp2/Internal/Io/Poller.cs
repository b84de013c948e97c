using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Waits until a socket of a loop is readable, a time has come, or another thread wakes the loop. It owns the set of
/// sockets, the descriptors for waiting, and the decision to poll before sleeping. The loop's lock guards it, except
/// where a member says otherwise.
/// </summary>
internal sealed unsafe class Poller
{
    private const int MaxEvents = 64;
    private const int MaxPolls = 2000;

    private readonly List<UdpSocket> _sockets = [];
    private readonly Dictionary<int, UdpSocket> _socketsByFd = [];
    private readonly byte* _events = (byte*)NativeMemory.AllocZeroed(MaxEvents * 16);
    private readonly LoopClock _clock;
    private readonly ulong _busyPoll;

    // A safe handle, since another thread may be about to write to it when the loop ends.
    private readonly SafeFileHandle _eventHandle;
    private readonly int _eventFd;
    private readonly int _epollFd = -1;
    private int _pollFd;
    private bool _busy;
    private PollingBackoff _polling;

    /// <param name="clock">The loop's clock.</param>
    /// <param name="busyPoll">How long to poll before sleeping, after <see cref="ExpectMore"/>.</param>
    public Poller(LoopClock clock, TimeSpan busyPoll)
    {
        _clock = clock;
        _busyPoll = (ulong)busyPoll.TotalNanoseconds;
        try
        {
            _eventFd = Check(LibC.EventFd(0, LibC.EventFdNonBlock | LibC.EventFdCloseOnExec));
            _eventHandle = new SafeFileHandle(_eventFd, ownsHandle: true);
            _epollFd = Check(LibC.EpollCreate(LibC.EpollCloseOnExec));
        }
        catch
        {
            Free();
            throw;
        }
    }

    public int SocketCount => _sockets.Count;

    /// <summary>The socket, if there is just one. It's polled and read directly, and several through epoll.</summary>
    public UdpSocket? OnlySocket => _sockets.Count == 1 ? _sockets[0] : null;

    private static int EventSize => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;

    private static int EventDataOffset => EventSize == 12 ? 4 : 8;

    public void Add(UdpSocket socket)
    {
        _sockets.EnsureCapacity(_sockets.Count + 1);
        _socketsByFd.EnsureCapacity(_sockets.Capacity);
        EpollChange(LibC.EpollAdd, socket.Fd);
        _sockets.Add(socket);
        _socketsByFd.Add(socket.Fd, socket);
    }

    /// <summary>Returns false if the socket wasn't in the set.</summary>
    public bool Remove(UdpSocket socket)
    {
        if (!_socketsByFd.Remove(socket.Fd))
        {
            return false;
        }

        _sockets.Remove(socket);
        EpollChange(LibC.EpollDelete, socket.Fd);
        return true;
    }

    /// <summary>Looks for readable sockets without waiting. Returns their number, for <see cref="GetReadable"/>.</summary>
    public int FindReadable() => LibC.EpollWait(_epollFd, _events, MaxEvents, 0);

    /// <summary>Returns a socket that <see cref="FindReadable"/> has found, or null if it was removed since.</summary>
    public UdpSocket? GetReadable(int index)
    {
        var fd = *(int*)(_events + (index * EventSize) + EventDataOffset);
        return _socketsByFd.TryGetValue(fd, out var socket) ? socket : null;
    }

    /// <summary>More packets are likely to follow soon, so the next wait may poll first.</summary>
    public void ExpectMore() => _busy = true;

    /// <summary>Chooses what <see cref="Wait"/> watches, since it can't look at the sockets without the lock.</summary>
    public void PrepareWait() => _pollFd = OnlySocket?.Fd ?? _epollFd;

    /// <summary>Waits for a socket or for <see cref="Wake"/>. The loop's own thread, without the lock.</summary>
    /// <param name="until">When to stop waiting: 0 for at once, <see cref="ulong.MaxValue"/> for no deadline.</param>
    public (bool IsReadable, bool WasWoken) Wait(ulong until)
    {
        var fds = stackalloc PollFd[2];
        fds[0] = new PollFd { Fd = _eventFd, Events = LibC.PollIn };
        fds[1] = new PollFd { Fd = _pollFd, Events = LibC.PollIn };
        var expectsPackets = _busy && until != 0 && _busyPoll > 0;
        var ready = expectsPackets && _polling.ShouldPoll() ? Poll(fds, until) : 0;
        if (ready == 0)
        {
            var timeout = TimeUntil(until);
            ready = LibC.PPoll(fds, 2, &timeout, 0);
        }

        _busy = false;
        return ready > 0 ? (fds[1].REvents != 0, fds[0].REvents != 0) : default;
    }

    /// <summary>Ends every wait until <see cref="ResetWakeUp"/>. Any thread.</summary>
    public void Wake()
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

    /// <summary>Lets the next wait sleep again. The loop's own thread, without the lock.</summary>
    public void ResetWakeUp()
    {
        ulong count;
        _ = LibC.Read(_eventFd, &count, sizeof(ulong));
    }

    /// <summary>Frees the descriptors for waiting. The sockets stay open.</summary>
    public void Free()
    {
        _eventHandle?.Dispose();
        LibC.Close(_epollFd);
        NativeMemory.Free(_events);
    }

    private static int Check(int result) => result >= 0
        ? result
        : throw new TransportException(
            TransportError.Internal, $"The I/O loop can't start: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}.");

    private TimeSpec TimeUntil(ulong time)
    {
        const ulong Second = 1_000_000_000;
        var now = time is 0 or ulong.MaxValue ? 0 : _clock.Read();
        var wait = time == ulong.MaxValue ? 3600 * Second : time > now ? time - now : 0;
        return new TimeSpec { TvSec = (long)(wait / Second), TvNsec = (long)(wait % Second) };
    }

    // Sleeping and waking up takes longer than a round trip on a short path, so poll for a moment first. It doesn't yield: on a busy machine
    // that gives away a whole time slice. The number of rounds is limited too, since a test may control the clock.
    private int Poll(PollFd* fds, ulong until)
    {
        var noWait = default(TimeSpec);
        var now = _clock.Read();
        var end = Math.Min(until, now + _busyPoll);
        for (var polls = 0; now < end && polls < MaxPolls; polls++)
        {
            var ready = LibC.PPoll(fds, 2, &noWait, 0);
            if (ready != 0)
            {
                _polling.OnPolled(hasReceived: true);
                return ready;
            }

            now = _clock.Read();
        }

        _polling.OnPolled(hasReceived: false);
        return 0;
    }

    private void EpollChange(int operation, int fd)
    {
        var change = stackalloc byte[16];
        *(uint*)change = LibC.EpollIn;
        *(int*)(change + EventDataOffset) = fd;
        Check(LibC.EpollControl(_epollFd, operation, fd, change));
    }
}
