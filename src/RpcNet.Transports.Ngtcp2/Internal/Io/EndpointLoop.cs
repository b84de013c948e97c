using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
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
internal sealed unsafe class EndpointLoop
{
    /// <summary>The largest UDP payload. It limits a segmented send too.</summary>
    public const int SendBufferLength = 65507;

    // Enough to empty a socket's buffer.
    private const int CatchUpRounds = 1024;

    // If a timer is overdue by this many nanoseconds, the thread was delayed.
    private const ulong Lateness = 100_000_000;

    private static readonly TimeSpan ParkTimeout = TimeSpan.FromMilliseconds(500);

    private readonly LoopInbox _inbox = new();
    private readonly DatagramReceiver _receiver = new();
    private readonly Poller _poller;
    private readonly LoopSchedule _schedule = new();
    private readonly Func<bool> _mayEnd;
    private readonly IoThread _thread;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _turn = new();
    private bool _isReadable;
    private ulong _sleepsUntil;
    private volatile bool _parked;

    /// <param name="name">The thread's name.</param>
    /// <param name="options">The engine's options.</param>
    /// <param name="logger">The logger of the engine.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="mayEnd">Whether the thread may end. Called on the I/O thread whenever it has no connection and no work.</param>
    public EndpointLoop(
        string name, Ngtcp2TransportOptions options, ILogger logger, LoopClock clock, Func<bool> mayEnd)
    {
        Options = options;
        Logger = logger;
        Clock = clock;
        _mayEnd = mayEnd;
        Now = Clock.Read();
        try
        {
            _poller = new Poller(clock, options.BusyPoll);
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

    /// <summary>The position in its <see cref="LoopGroup"/>.</summary>
    public required int Index { get; init; }

    /// <summary>The socket through which a listener's connections on this loop send.</summary>
    public UdpSocket? ListeningSocket { get; private set; }

    /// <summary>The time of this turn of the loop in nanoseconds, as passed to libngtcp2.</summary>
    public ulong Now { get; private set; }

    /// <summary>The buffer in which a connection writes the packets of one send.</summary>
    public byte* SendBuffer { get; } = (byte*)NativeMemory.Alloc(SendBufferLength);

    /// <summary>The connections that aren't freed. I/O thread.</summary>
    public IReadOnlyCollection<LoopMember> Members => _schedule.Members;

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
    public void Post(Action command)
    {
        _inbox.AddCommand(command);
        Wake();
    }

    /// <summary>Has <see cref="LoopMember.ProcessRequests"/> called. Any thread; once for each member until it has run.</summary>
    public void PostReady(LoopMember member)
    {
        _inbox.AddReady(member);
        if (_inbox.TryBeginDriving())
        {
            Drive();
        }
    }

    /// <summary>Makes the I/O thread take another turn. Any thread.</summary>
    public void WakeNow() => _poller.Wake();

    public void AddSocket(UdpSocket socket)
    {
        AssertOwned();
        _poller.Add(socket);
        socket.Loop = this;
    }

    public void RemoveSocket(UdpSocket socket)
    {
        AssertOwned();
        if (_poller.Remove(socket))
        {
            socket.Loop = null;
        }

        socket.Dispose();
    }

    public void AddConnection(LoopMember connection) => _schedule.Add(connection);

    public void RemoveConnection(LoopMember connection)
    {
        AssertOwned();
        _schedule.Remove(connection);
    }

    public void SetTimer(TimerEntry entry, ulong deadline) => _schedule.SetTimer(entry, deadline);

    /// <summary>Has the connection write packets before the loop sleeps.</summary>
    public void ScheduleWrite(LoopMember connection) => _schedule.AddWrite(connection);

    /// <summary>Stream data was received or acknowledged, so that more is likely to follow soon. I/O thread.</summary>
    public void ExpectMore() => _poller.ExpectMore();

    /// <summary>Completes an operation at the end of the turn, so that the application wakes up once for many packets.</summary>
    public void ScheduleCompletion(ICompletion completion) => _schedule.AddCompletion(completion);

    /// <summary>Frees everything, instead of <see cref="Start"/>.</summary>
    public void Discard()
    {
        ProcessExit.Remove(this);
        Free();
        _ended.TrySetResult();
    }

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
            Now = Clock.Read();
            RunCommands();
            DrainReady();
            if (_isReadable)
            {
                _isReadable = false;
                ReceiveReady();
            }

            if (_schedule.EarliestTimer < Now - Lateness)
            {
                CatchUp();
            }

            _schedule.ExpireTimers(Now);
            _schedule.FlushCompletions();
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
            _schedule.WriteConnections();
            DrainReady();
            _schedule.WriteConnections();
            if (_schedule.Members.Count == 0 && !_inbox.HasCommands && _mayEnd())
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

                Now = Clock.Read();
                var connections = _schedule.Members.Count;
                var sockets = _poller.SocketCount;
                DrainReady();
                _schedule.WriteConnections();
                var hasWork = _schedule.Writes > 0 || _schedule.HasCompletions;
                var hasChanged = _schedule.Members.Count != connections || _poller.SocketCount != sockets;
                forLoop = hasWork || hasChanged || _schedule.EarliestTimer < _sleepsUntil;
            }
            finally
            {
                _turn.Exit();
                if (forLoop)
                {
                    Wake();
                }
            }

            if (forLoop || !_inbox.TryEndDriving())
            {
                // The I/O thread is running and looks for requests.
                return;
            }
        }
        while (_inbox.HasReady && _inbox.TryBeginDriving());
    }

    private void Wake()
    {
        if (_inbox.TryClaimWakeUp())
        {
            _poller.Wake();
        }
    }

    // After this, other threads do the loop's work. Work that was queued before is found here.
    private void PrepareSleep()
    {
        _poller.PrepareWait();
        _sleepsUntil = 0;
        if (_schedule.Writes > 0 || _thread.HasCalls)
        {
            return;
        }

        if (_inbox.TryFallAsleep())
        {
            _sleepsUntil = _schedule.EarliestTimer;
        }
    }

    private void Sleep()
    {
        (_isReadable, var wasWoken) = _poller.Wait(_sleepsUntil);
        _inbox.MarkAwake();
        if (wasWoken)
        {
            _poller.ResetWakeUp();
        }
    }

    private void RunCommands()
    {
        // Commands that are posted meanwhile wait for the next turn, so that this loop ends even if a thread posts all the time.
        for (var count = _inbox.CommandCount; count > 0 && _inbox.TryTakeCommand(out var command); count--)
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
        for (var next = _inbox.TakeReady(); next is { } connection;)
        {
            next = connection.NextReady;
            connection.NextReady = null;
            connection.RunOrAbort(&ProcessRequests, connection);
        }

        static void ProcessRequests(LoopMember connection) => connection.ProcessRequests();
    }

    // If this thread was delayed for longer than the idle timeout, the peers' packets wait in the kernel. They must be read before the
    // timers expire, or the peers would be considered silent.
    private void CatchUp()
    {
        for (var round = 0; round < CatchUpRounds; round++)
        {
            if (!ReceiveReady())
            {
                return;
            }
        }
    }

    /// <summary>Receives once from each readable socket. Returns false if there was none.</summary>
    private bool ReceiveReady()
    {
        if (_poller.OnlySocket is { } only)
        {
            return Receive(only);
        }

        var count = _poller.FindReadable();
        for (var i = 0; i < count; i++)
        {
            if (_poller.GetReadable(i) is { } socket)
            {
                Receive(socket);
            }
        }

        return count > 0;
    }

    private bool Receive(UdpSocket socket)
    {
        var count = _receiver.Receive(socket);
        if (count >= 0)
        {
            // Packets that waited in the kernel while this thread was delayed count as received now.
            Now = Clock.Read();
            _receiver.Deliver(socket, count);
        }

        return count > 0;
    }

    private void Free()
    {
        ListeningSocket?.Dispose();
        _poller?.Free();
        _receiver.Free();
        NativeMemory.Free(SendBuffer);
    }
}
