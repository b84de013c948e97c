using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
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

    private readonly ConcurrentQueue<(Shard? Shard, Action Action)> _commands = new();
    private readonly List<UdpSocket> _sockets = [];
    private readonly Queue<LoopMember> _writes = new();
    private readonly List<ICompletion> _completions = [];
    private readonly TimerHeap _timers = new();
    private readonly ulong _busyPoll;
    private readonly Func<EndpointLoop, bool> _mayEnd;
    private readonly IoThread _thread;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // A safe handle, since another thread may be about to write to it when the loop ends.
    private readonly SafeFileHandle _eventHandle;
    private readonly int _eventFd;
    private readonly int _epollFd = -1;
    private readonly Lock _turn = new();
    private LoopMember? _ready;
    private int _sleepState;
    private ulong _sleepsUntil;
    private int _connections;
    private ulong _turnBegan;
    private int _connectionsInTurn;
    private volatile bool _parked;

    /// <param name="name">The thread's name.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="logger">The logger of the engine.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="mayEnd">Whether the thread may end. Called on the I/O thread whenever it has no connection and no work.</param>
    public EndpointLoop(
        string name, Ngtcp2TransportOptions options, ILogger logger, LoopClock clock, Func<EndpointLoop, bool> mayEnd)
    {
        Options = options;
        Logger = logger;
        Clock = clock;
        _busyPoll = (ulong)options.BusyPoll.TotalNanoseconds;
        _mayEnd = mayEnd;
        PrepareMessages();
        Now = Clock.Read();
        try
        {
            _eventFd = Check(LibC.EventFd(0, LibC.EventFdNonBlock | LibC.EventFdCloseOnExec));
            _eventHandle = new SafeFileHandle(_eventFd, ownsHandle: true);
            _epollFd = Check(LibC.EpollCreate(LibC.EpollCloseOnExec));
            _thread = new IoThread(name, options.InlineShortCalls, Run);
            ProcessExit.Add(this);
        }
        catch
        {
            Free();
            throw;
        }
    }

    public Ngtcp2TransportOptions Options { get; }

    public ILogger Logger { get; }

    public LoopClock Clock { get; }

    public required ChunkPool Chunks { get; init; }

    public LoopLoad Load { get; } = new();

    /// <summary>Called on the I/O thread after each period in which the loop was crowded (<see cref="LoopLoad"/>).</summary>
    public Action? OnCrowded { get; init; }

    /// <summary>The socket through which a listener's connections send while they're on this loop.</summary>
    public UdpSocket? ListeningSocket { get; private set; }

    /// <summary>The time of this turn of the loop in nanoseconds, as passed to libngtcp2.</summary>
    public ulong Now { get; private set; }

    /// <summary>Completes when the I/O thread has ended and everything is freed.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Starts the thread. The loop owns the socket, even if this throws.</summary>
    public void Start(UdpSocket? listeningSocket = null)
    {
        ListeningSocket = listeningSocket;
        if (listeningSocket is not null)
        {
            lock (_turn)
            {
                AddSocket(listeningSocket);
            }
        }

        _thread.Start();
    }

    /// <summary>Checks that this is the I/O thread, while <see cref="NativeChecks"/> are on.</summary>
    public void AssertOwned()
    {
        if (NativeChecks.Enabled && !_turn.IsHeldByCurrentThread)
        {
            NativeChecks.Fail("libngtcp2 was called on another thread than the I/O thread");
        }
    }

    /// <summary>Runs <paramref name="command"/> on the I/O thread. Any thread.</summary>
    public void Post(Action command) => Post(shard: null, command);

    /// <summary>Runs <paramref name="command"/> on this loop, or on the loop to which the shard has moved. Any thread.</summary>
    public void Post(Shard? shard, Action command)
    {
        _commands.Enqueue((shard, command));
        Interlocked.MemoryBarrier();
        Wake();
        PassOnIfEnded();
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

        PassOnIfEnded();
    }

    public void AddConnection(LoopMember connection)
    {
        _timers.Reserve(_connections + 1);
        connection.Shard.Members.Add(connection);
        _connections++;
    }

    public void RemoveConnection(LoopMember connection)
    {
        AssertOwned();
        _timers.Remove(connection);
        connection.Shard.Members.Remove(connection);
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

        _hasEnded = true;
        Interlocked.MemoryBarrier();
        PassOnIfEnded();
        ProcessExit.Remove(this);
        _ended.TrySetResult();
        return true;
    }

    /// <summary>Processes requests, packets and timers.</summary>
    private void BeginTurn()
    {
        lock (_turn)
        {
            Now = Clock.Read();
            _turnBegan = Now;
            RunCommands();
            DrainReady();
            ReceiveReady();
            if (_timers.Earliest < Now - Lateness)
            {
                CatchUp();
            }

            ExpireTimers();
            _connectionsInTurn = _writes.Count;
            FlushCompletions();
        }
    }

    /// <summary>Writes packets. Returns false when the loop has ended.</summary>
    private bool EndTurn()
    {
        lock (_turn)
        {
            Now = Clock.Read();

            // Readers and calls that ran on this thread have made requests meanwhile, and other threads while packets were written.
            DrainReady();
            WriteConnections();
            DrainReady();
            WriteConnections();
            if (_connections == 0 && _commands.IsEmpty && _mayEnd(this))
            {
                // What is left in the socket may belong to shards that have just moved.
                CatchUp();
                Free();
                return false;
            }

            if (OnCrowded is not null && Load.AddTurn(_turnBegan, Clock.Read(), _connectionsInTurn))
            {
                OnCrowded();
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

                Now = Clock.Read();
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
        for (var count = _commands.Count; count > 0 && _commands.TryPeek(out var command); count--)
        {
            try
            {
                if (command.Shard is { } shard && !TryServe(shard))
                {
                    // In this order, so that the command stays here if there's no memory to pass it on.
                    shard.Post(command.Action);
                    _commands.TryDequeue(out _);
                }
                else
                {
                    _commands.TryDequeue(out _);
                    command.Action();
                }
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
            if (!TryServe(connection.Shard))
            {
                connection.Loop.PostReady(connection);
                continue;
            }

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

    /// <summary>Runs what <see cref="ScheduleCompletion"/> has collected. I/O thread.</summary>
    public void FlushCompletions()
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
        ListeningSocket?.Dispose();
        _eventHandle?.Dispose();
        LibC.Close(_epollFd);
        FreeBuffers();
    }

    private static int Check(int result) => result >= 0
        ? result
        : throw new TransportException(
            TransportError.Internal, $"The I/O loop can't start: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}.");
}
