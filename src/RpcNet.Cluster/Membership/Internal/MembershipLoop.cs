using System.Threading.Channels;
using RpcNet.Cluster.Swim;

namespace RpcNet.Cluster.Membership;

/// <summary>
/// Drives the state machine: hands it one input after the other, wakes it when something is due, and tells it when this computer
/// was suspended.
/// </summary>
/// <remarks>
/// Owns the machine. All members may be called concurrently. Where the transport allows it, inputs are handled on a thread of
/// their own, so that a busy thread pool doesn't make the node look failed.
/// </remarks>
internal sealed class MembershipLoop
{
    private static readonly TimeSpan ShortestSuspension = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time;
    private readonly long _epoch;
    private readonly Channel<Input> _inputs = Channel.CreateUnbounded<Input>(new UnboundedChannelOptions { SingleReader = true });
    private readonly Lock _lock = new();
    private readonly GossipThread? _thread;
    private readonly Action<Exception> _failed;
    private SwimMachine? _machine;
    private Action<SwimMachine, TimeSpan>? _applied;
    private Action? _publish;
    private ITimer? _timer;
    private Task _running = Task.CompletedTask;
    private TimeSpan? _clockOffset;
    private volatile bool _isStopping;

    /// <param name="name">The thread's name; null runs on the thread pool.</param>
    /// <param name="time">The clock.</param>
    /// <param name="failed">Gets a defect that has ended the loop.</param>
    public MembershipLoop(string? name, TimeProvider time, Action<Exception> failed)
    {
        _time = time;
        _epoch = time.GetTimestamp();
        _failed = failed;
        _thread = name is null ? null : new GossipThread(name, time, Tick, Fail);
    }

    /// <summary>The time since the node was created.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_epoch);

    /// <summary>The time of day of the input that's being handled. Only for the callback that follows each input.</summary>
    public DateTimeOffset InputTimeOfDay { get; private set; }

    /// <summary>Completes when the loop is stopped; faults when it has failed.</summary>
    public Task Completion => _inputs.Reader.Completion;

    /// <summary>The machine; null before the start. Only its counters may be read without <see cref="Read"/>.</summary>
    public SwimMachine? Machine => _machine;

    /// <summary>Starts the machine.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="applied">Called after each input, while nobody else reads the machine.</param>
    /// <param name="publish">Called after that, when others may read it again.</param>
    public void Start(SwimMachine machine, Action<SwimMachine, TimeSpan> applied, Action publish)
    {
        _machine = machine;
        _applied = applied;
        _publish = publish;
        if (_thread is null)
        {
            _timer = _time.CreateTimer(static loop => ((MembershipLoop)loop!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        Post(static (machine, now, _) => machine.Start(now));
        _running = Run(RunAsync);
    }

    /// <summary>Hands an input to the machine, after those before it.</summary>
    /// <param name="apply">Passes the input to the machine.</param>
    /// <param name="state">What <paramref name="apply"/> gets.</param>
    /// <returns>False when the loop has ended.</returns>
    public bool Post(Action<SwimMachine, TimeSpan, object?> apply, object? state = null) => _inputs.Writer.TryWrite(new Input(apply, state, null));

    /// <summary>As <see cref="Post"/>, and completes when the input has been handled.</summary>
    /// <exception cref="ObjectDisposedException">The loop has ended.</exception>
    public Task InvokeAsync(Action<SwimMachine, TimeSpan> apply)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isPosted = _inputs.Writer.TryWrite(new Input((machine, now, _) => apply(machine, now), null, done));
        ObjectDisposedException.ThrowIf(!isPosted, typeof(ClusterNode));
        return done.Task;
    }

    /// <summary>Reads from the machine between two inputs.</summary>
    /// <returns>The default value before the start.</returns>
    public T? Read<T>(Func<SwimMachine, TimeSpan, T> read)
    {
        lock (_lock)
        {
            return _machine is null ? default : read(_machine, Now);
        }
    }

    /// <summary>Runs this on the loop's thread if it has one, and otherwise on the thread pool.</summary>
    public Task Run(Func<Task> action) => _thread is null ? Task.Run(action) : _thread.RunAsync(action);

    /// <summary>Runs this on the loop's thread if it has one, and otherwise on the caller's.</summary>
    public Task RunOnThread(Func<Task> action) => _thread is null ? action() : _thread.RunAsync(action);

    /// <summary>Ends the loop after the inputs that were posted before.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        _inputs.Writer.TryComplete();
        await _running.ConfigureAwait(false);
        if (_timer is not null)
        {
            await _timer.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Ends the thread. Comes after everything else that runs there.</summary>
    public void StopThread() => _thread?.Stop();

    private void Tick() => Post(static (_, _, _) => { });

    private async Task RunAsync()
    {
        var reader = _inputs.Reader;
        try
        {
            while (await reader.WaitToReadAsync().ConfigureAwait(true))
            {
                while (reader.TryRead(out var input))
                {
                    Handle(input);
                }

                SetTimer();
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }

        while (reader.TryRead(out var rest))
        {
            rest.Done?.TrySetException(new ObjectDisposedException(nameof(ClusterNode)));
        }
    }

    private void Handle(in Input input)
    {
        var machine = _machine!;
        try
        {
            lock (_lock)
            {
                var now = Now;
                CheckForSuspension(now, machine);
                input.Apply(machine, now, input.State);
                if (machine.NextWakeup <= now)
                {
                    machine.Tick(now);
                }

                _applied!(machine, now);
            }

            _publish!();
            input.Done?.TrySetResult();
        }
        catch (Exception e)
        {
            input.Done?.TrySetException(e);
            throw;
        }
    }

    /// <summary>
    /// The monotonic clock doesn't run while a computer is suspended. Only the time of day shows that time has passed.
    /// Setting the clock forward looks the same; it costs a few seconds in which this node accuses nobody.
    /// </summary>
    private void CheckForSuspension(TimeSpan now, SwimMachine machine)
    {
        InputTimeOfDay = _time.GetUtcNow();
        var offset = InputTimeOfDay.UtcDateTime - DateTime.UnixEpoch - now;
        var gap = offset - (_clockOffset ?? offset);
        _clockOffset = offset;
        if (gap >= ShortestSuspension)
        {
            machine.NoteSuspension(now, gap);
        }
    }

    private void SetTimer()
    {
        var next = Read(static (machine, _) => machine.NextWakeup);
        if (next == TimeSpan.MaxValue || _isStopping)
        {
            return;
        }

        // Timers cut fractions of a millisecond, and would wake the machine too early and then again.
        var due = next - Now;
        due = due > TimeSpan.Zero ? TimeSpan.FromMilliseconds(Math.Ceiling(due.TotalMilliseconds)) : TimeSpan.Zero;
        if (_thread is not null)
        {
            _thread.WakeIn(due);
        }
        else
        {
            _timer!.Change(due, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// A defect. Without its loop the node would look alive here and failed to all others, so it stops for good.
    /// </summary>
    private void Fail(Exception e)
    {
        _inputs.Writer.TryComplete(e);
        _failed(e);
    }

    private readonly record struct Input(Action<SwimMachine, TimeSpan, object?> Apply, object? State, TaskCompletionSource? Done);
}
