using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.ExceptionServices;

namespace RpcNet.Testing.VirtualTime;

/// <summary>
/// The thread that controls a test cluster's time. It moves the clock and fires the timers one by one, and waits before each step until
/// nothing is in flight.
/// </summary>
internal sealed class Pump : IDisposable
{
    /// <summary>Until the process's first check has ended, the thread pool may not report the work that a test queues.</summary>
    private static readonly TaskCompletionSource s_firstCheck = new();

    private readonly WorkTracker _tracker = new();
    private readonly BlockingCollection<Command> _commands = [];
    private readonly TimeSpan _patience;
    private readonly Thread _thread;
    private int _disposed;
    private int _dueNow;
    private ExceptionDispatchInfo? _failure;

    public Pump(DateTimeOffset start, TimeSpan patience)
    {
        Clock = new VirtualClock(start);
        _patience = patience;
        _thread = new Thread(Run) { IsBackground = true, Name = "RpcTestCluster clock" };
        _thread.UnsafeStart();
        s_firstCheck.Task.Wait();
    }

    public VirtualClock Clock { get; }

    public WorkTracker Tracker => _tracker;

    /// <summary>Whether every message needs the clock to advance. If not, a test may await a call while the clock stands still.</summary>
    public Func<bool> MessagesTakeTime { get; set; } = static () => false;

    /// <summary>Creates the clock of one node.</summary>
    public NodeClock CreateClock() => new(this);

    /// <summary>Waits until nothing is in flight, runs an action as part of the cluster's work, and waits again.</summary>
    public Task DoAsync(Action action) => Enqueue(new Command(action, Limit: 0, Until: null, CancellationToken.None));

    /// <summary>
    /// Advances the clock by that time, or until the condition holds. The condition is checked whenever nothing is in flight.
    /// </summary>
    /// <returns>Whether the condition held; true when there's none.</returns>
    public Task<bool> AdvanceAsync(TimeSpan time, Func<bool>? until, CancellationToken cancellationToken) =>
        Enqueue(new Command(Action: null, time.Ticks, until, cancellationToken));

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _commands.CompleteAdding();
            _thread.Join();
            _commands.Dispose();
        }
    }

    private Task<bool> Enqueue(Command command)
    {
        if (_disposed != 0)
        {
            throw new ObjectDisposedException("RpcTestCluster");
        }

        _commands.Add(command);
        return command.Done.Task;
    }

    /// <summary>Fires timers that are due now, even if the test isn't advancing the clock.</summary>
    public void FireDueNow()
    {
        if (Interlocked.Exchange(ref _dueNow, 1) == 0 && _disposed == 0)
        {
            try
            {
                _commands.Add(new Command(Action: null, Limit: 0, Until: null, CancellationToken.None) { IsOwn = true });
            }
            catch (InvalidOperationException)
            {
                // The cluster is being disposed: due timers no longer fire.
            }
        }
    }

    private void Run()
    {
        ExceptionDispatchInfo? unsupported = null;
        try
        {
            PoolEvents.Verify();
        }
        catch (PlatformNotSupportedException e)
        {
            unsupported = ExceptionDispatchInfo.Capture(e);
        }

        s_firstCheck.TrySetResult();
        foreach (var command in _commands.GetConsumingEnumerable())
        {
            try
            {
                unsupported?.Throw();
                if (!command.IsOwn)
                {
                    Interlocked.Exchange(ref _failure, null)?.Throw();
                }

                command.Done.SetResult(Execute(command));
            }
            catch (OperationCanceledException e) when (e.CancellationToken == command.Cancellation)
            {
                command.Done.SetCanceled(e.CancellationToken);
            }
            catch (Exception e) when (command.IsOwn)
            {
                // Nothing awaits this command, so the next one reports the failure.
                _failure = ExceptionDispatchInfo.Capture(e);
            }
            catch (Exception e)
            {
                command.Done.SetException(e);
            }
        }
    }

    private bool Execute(Command command)
    {
        WaitForIdle(command.Cancellation);
        if (command.Action is { } action)
        {
            using (_tracker.Enter())
            {
                action();
            }

            WaitForIdle(command.Cancellation);
        }

        var limit = Clock.Now + command.Limit;
        while (!Holds(command))
        {
            Interlocked.Exchange(ref _dueNow, 0);
            if (Clock.MoveToNext(limit) is not { } timer)
            {
                Clock.MoveTo(limit);
                return command.Until is null;
            }

            using (_tracker.Enter())
            {
                timer.Fire();
            }

            WaitForIdle(command.Cancellation);
        }

        return true;
    }

    private bool Holds(Command command)
    {
        if (command.Until is null)
        {
            return false;
        }

        bool holds;
        using (_tracker.Enter())
        {
            holds = command.Until();
        }

        WaitForIdle(command.Cancellation);
        return holds;
    }

    private void WaitForIdle(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!_tracker.WaitForIdle(_patience))
        {
            throw new TimeoutException(string.Create(
                CultureInfo.InvariantCulture,
                $"The cluster was still busy after {_patience.TotalSeconds:0} s of real time: {_tracker.Describe()}. Does a service wait "
                + $"for the system clock or block a thread, or does the test block on a task of the cluster instead of awaiting it?"));
        }
    }

    private sealed record Command(Action? Action, long Limit, Func<bool>? Until, CancellationToken Cancellation)
    {
        public bool IsOwn { get; init; }

        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
