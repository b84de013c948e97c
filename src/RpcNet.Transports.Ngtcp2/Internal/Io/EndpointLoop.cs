using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using RpcNet.Threading;
using RpcNet.Transports.Ngtcp2.Internal.Buffers;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// An I/O thread and the work that it does for its connections: it receives packets, expires timers and calls libngtcp2. Other threads
/// queue requests. While the I/O thread sleeps, the requesting thread does the work itself, so that a write needs no thread switch. Otherwise
/// the loop finds the request before it sleeps. No other thread ever waits for the loop.
/// </summary>
/// <remarks>
/// The lock <c>_turn</c> guards the state of the loop and of its connections. The I/O thread holds it, except while it sleeps or runs
/// calls. "I/O thread" in the comments of this project means: the thread that holds this lock.
/// </remarks>
internal sealed unsafe partial class EndpointLoop
{
    // The I/O thread is running, and looks for requests before it sleeps.
    private const int Awake = 0;

    // The I/O thread sleeps. A thread with a request may do the work itself.
    private const int Asleep = 1;

    // The I/O thread sleeps, and another thread does its work.
    private const int Driven = 2;

    // If a timer is overdue by this many nanoseconds, the thread was delayed.
    private const ulong Lateness = 100_000_000;

    private static readonly TimeSpan ParkTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentQueue<Action> _commands = new();
    private readonly List<UdpSocket> _sockets = [];
    private readonly Queue<LoopMember> _writes = new();
    private readonly List<ICompletion> _completions = [];
    private readonly TimerHeap _timers = new();
    private readonly TimeProvider _timeProvider;
    private readonly long _began;
    private readonly long _beganInRealTime = TimeProvider.System.GetTimestamp();
    private readonly ulong _busyPoll;
    private readonly Func<EndpointLoop, bool> _mayEnd;
    private readonly IoThread _thread;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Closed by the finalizer, since another thread may be about to write to it when the loop ends.
    private readonly SafeFileHandle _eventHandle;
    private readonly int _eventFd;
    private readonly int _epollFd;
    private readonly Lock _turn = new();
    private LoopMember? _ready;
    private int _sleepState;
    private ulong _sleepsUntil;
    private int _connections;
    private volatile bool _parked;

    /// <param name="name">The thread's name.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="logger">The logger of the engine.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="mayEnd">Whether the thread may end. Called on the I/O thread whenever it has no connection and no work.</param>
    public EndpointLoop(
        string name, Ngtcp2TransportOptions options, ILogger logger, TimeProvider timeProvider, Func<EndpointLoop, bool> mayEnd)
    {
        Options = options;
        Logger = logger;
        _timeProvider = timeProvider;
        _began = timeProvider.GetTimestamp();
        _busyPoll = (ulong)options.BusyPoll.TotalNanoseconds;
        _mayEnd = mayEnd;
        _eventFd = Check(LibC.EventFd(0, LibC.EventFdNonBlock | LibC.EventFdCloseOnExec));
        _eventHandle = new SafeFileHandle(_eventFd, ownsHandle: true);
        _epollFd = Check(LibC.EpollCreate(LibC.EpollCloseOnExec));
        PrepareMessages();
        Now = ReadClock();
        _thread = new IoThread(name, options.InlineShortCalls, Run);
        ProcessExit.Add(this);
    }

    public Ngtcp2TransportOptions Options { get; }

    public ILogger Logger { get; }

    /// <summary>Nanoseconds since 1970, for tokens that must stay valid after a restart with the same key.</summary>
    public ulong WallClock() => (ulong)(_timeProvider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100;

    public ChunkPool Chunks { get; } = new();

    /// <summary>The time of this turn of the loop in nanoseconds, as passed to libngtcp2.</summary>
    public ulong Now { get; private set; }

    /// <summary>Completes when the I/O thread has ended and everything is freed.</summary>
    public Task Ended => _ended.Task;

    public void Start() => _thread.Start();

    /// <summary>Checks that this is the I/O thread, while <see cref="NativeChecks"/> are on.</summary>
    public void AssertOwned()
    {
        if (NativeChecks.Enabled && !_turn.IsHeldByCurrentThread)
        {
            NativeChecks.Fail("libngtcp2 was called on another thread than the I/O thread");
        }
    }

    /// <summary>Runs <paramref name="command"/> on the I/O thread. Any thread.</summary>
    public void Post(Action command)
    {
        _commands.Enqueue(command);
        Interlocked.MemoryBarrier();
        Wake();
    }

    /// <summary>Has <see cref="LoopMember.ProcessRequests"/> called. Any thread; once for each member until it has run.</summary>
    public void PostReady(LoopMember member)
    {
        LoopMember? head;
        do
        {
            head = Volatile.Read(ref _ready);
            member.NextReady = head;
        }
        while (Interlocked.CompareExchange(ref _ready, member, head) != head);
        if (Volatile.Read(ref _sleepState) == Asleep && Interlocked.CompareExchange(ref _sleepState, Driven, Asleep) == Asleep)
        {
            Drive();
        }
    }

    public void AddSocket(UdpSocket socket)
    {
        AssertOwned();
        EpollChange(LibC.EpollAdd, socket.Fd);
        _sockets.Add(socket);
        _socketsByFd.Add(socket.Fd, socket);
    }

    public void RemoveSocket(UdpSocket socket)
    {
        AssertOwned();
        if (_socketsByFd.Remove(socket.Fd))
        {
            _sockets.Remove(socket);
            EpollChange(LibC.EpollDelete, socket.Fd);
        }

        socket.Dispose();
    }

    /// <summary>The number of connections that are not freed. I/O thread.</summary>
    public int ConnectionCount => _connections;

    public void AddConnection()
    {
        _timers.Reserve(_connections + 1);
        _connections++;
    }

    public void RemoveConnection(LoopMember connection)
    {
        AssertOwned();
        _timers.Remove(connection);
        _connections--;
    }

    public void SetTimer(TimerEntry entry, ulong deadline) => _timers.Set(entry, deadline);

    /// <summary>Has the connection write packets before the loop sleeps.</summary>
    public void ScheduleWrite(LoopMember connection)
    {
        if (!connection.WriteScheduled)
        {
            _writes.Enqueue(connection);
            connection.WriteScheduled = true;
        }
    }

    /// <summary>Stream data was received or acknowledged, so that more is likely to follow soon. I/O thread.</summary>
    public void ExpectMore() => _busy = true;

    /// <summary>Completes an operation at the end of the turn, so that the application wakes up once for many packets.</summary>
    public void ScheduleCompletion(ICompletion completion) => _completions.Add(completion);

    /// <summary>Stops the I/O thread for the rest of the process. Any thread.</summary>
    public void Park()
    {
        _parked = true;
        WakeNow();
        _ended.Task.Wait(ParkTimeout);

        // Never released, so that no other thread does the loop's work.
        _turn.TryEnter(ParkTimeout);
    }

    /// <summary>Returns true when the loop has ended, and false when another thread continues it.</summary>
    private bool Run()
    {
        try
        {
            while (!_parked)
            {
                BeginTurn();

                // Before packets are written, so that acknowledgements travel with the answers.
                if (_thread.HasCalls && !_thread.RunCalls())
                {
                    return false;
                }

                if (!EndTurn())
                {
                    break;
                }

                Sleep();
            }
        }
        catch (Exception e)
        {
            Ngtcp2Log.LoopFailed(Logger, e);
            throw;
        }

        ProcessExit.Remove(this);
        _ended.TrySetResult();
        return true;
    }

    /// <summary>Processes requests, packets and timers.</summary>
    private void BeginTurn()
    {
        lock (_turn)
        {
            Now = ReadClock();
            RunCommands();
            DrainReady();
            ReceiveReady();
            if (_timers.Earliest < Now - Lateness)
            {
                CatchUp();
            }

            ExpireTimers();
            FlushCompletions();
        }
    }

    /// <summary>Writes packets. Returns false when the loop has ended.</summary>
    private bool EndTurn()
    {
        lock (_turn)
        {
            Now = ReadClock();

            // Readers and calls that ran on this thread have made requests meanwhile, and other threads while packets were written.
            DrainReady();
            WriteConnections();
            DrainReady();
            WriteConnections();
            if (_connections == 0 && _commands.IsEmpty && _mayEnd(this))
            {
                Free();
                return false;
            }

            PrepareSleep();
            return true;
        }
    }

    /// <summary>
    /// Processes requests in place of the sleeping I/O thread, and wakes that thread for everything else. Never waits, since the caller may
    /// hold locks that the I/O thread needs.
    /// </summary>
    private void Drive()
    {
        do
        {
            if (!_turn.TryEnter())
            {
                Wake();
                return;
            }

            var forLoop = true;
            try
            {
                if (_parked)
                {
                    forLoop = false;
                    return;
                }

                Now = ReadClock();
                var connections = _connections;
                var sockets = _sockets.Count;
                DrainReady();
                WriteConnections();
                forLoop = _writes.Count > 0 || _completions.Count > 0 || _timers.Earliest < _sleepsUntil
                    || _connections != connections || _sockets.Count != sockets;
            }
            finally
            {
                _turn.Exit();
                if (forLoop)
                {
                    Wake();
                }
            }

            if (forLoop)
            {
                return;
            }

            if (Interlocked.CompareExchange(ref _sleepState, Asleep, Driven) != Driven)
            {
                // The I/O thread is running and looks for requests.
                return;
            }
        }
        while (Volatile.Read(ref _ready) is not null && Interlocked.CompareExchange(ref _sleepState, Driven, Asleep) == Asleep);
    }

    private void RunCommands()
    {
        // Commands that are posted meanwhile wait for the next turn, so that this loop ends even if a thread posts all the time.
        for (var count = _commands.Count; count > 0 && _commands.TryDequeue(out var command); count--)
        {
            try
            {
                command();
            }
            catch (OutOfMemoryException)
            {
                // The other connections need the loop. A handshake that depends on the command times out.
            }
        }
    }

    private void DrainReady()
    {
        if (Volatile.Read(ref _ready) is null)
        {
            return;
        }

        // The list has the last request first. Reverse it, so that requests are processed in their order.
        LoopMember? ordered = null;
        for (var next = Interlocked.Exchange(ref _ready, null); next is not null;)
        {
            var following = next.NextReady;
            next.NextReady = ordered;
            ordered = next;
            next = following;
        }

        while (ordered is not null)
        {
            var connection = ordered;
            ordered = connection.NextReady;
            connection.NextReady = null;
            try
            {
                connection.ProcessRequests();
            }
            catch (OutOfMemoryException e)
            {
                connection.Abort(e);
            }
        }
    }

    private void ExpireTimers()
    {
        while (_timers.Earliest <= Now)
        {
            var entry = _timers.First;
            _timers.Remove(entry);
            entry.Deadline = ulong.MaxValue;
            try
            {
                ((LoopMember)entry).OnTimer();
            }
            catch (OutOfMemoryException e)
            {
                ((LoopMember)entry).Abort(e);
            }
        }
    }

    private void FlushCompletions()
    {
        for (var i = 0; i < _completions.Count; i++)
        {
            try
            {
                _completions[i].Complete();
            }
            catch (OutOfMemoryException e)
            {
                _completions[i].Owner.Abort(e);
            }
        }

        _completions.Clear();
    }

    private void WriteConnections()
    {
        // Connections with more to send continue in the next turn, after received packets and other connections.
        for (var count = _writes.Count; count > 0; count--)
        {
            var connection = _writes.Dequeue();
            connection.WriteScheduled = false;
            try
            {
                connection.Write();
            }
            catch (OutOfMemoryException e)
            {
                connection.Abort(e);
            }
        }
    }

    /// <summary>Frees everything, instead of <see cref="Start"/>.</summary>
    public void Discard()
    {
        ProcessExit.Remove(this);
        Free();
        _ended.TrySetResult();
    }

    private void Free()
    {
        LibC.Close(_epollFd);
        FreeBuffers();
    }

    /// <summary>The system's timestamps are nanoseconds on Linux. Another clock can have any origin, and may stand still.</summary>
    private ulong ReadClock() => (ulong)Math.Max(
        TimeProvider.System.GetTimestamp(),
        _timeProvider.IsRealTime() ? 0 : _beganInRealTime + (long)_timeProvider.GetElapsedTime(_began).TotalNanoseconds);

    private static int Check(int result) => result >= 0
        ? result
        : throw new TransportException(
            TransportError.Internal, $"The I/O loop can't start: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}.");
}

/// <summary>A pending operation of the application that a loop completes at the end of a turn.</summary>
internal interface ICompletion
{
    LoopMember Owner { get; }

    void Complete();
}
