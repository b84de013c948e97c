using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Runs a method's <see cref="OverloadController"/>: it has the lock, the clock and the waiting tasks.</summary>
/// <remarks>All members can be called concurrently. While the method is well, a quick call takes no lock.</remarks>
internal sealed partial class OverloadGate
{
    private readonly Lock _gate = new();
    private readonly ServerMethod _method;
    private readonly Dispatcher _dispatcher;
    private readonly OverloadController _controller;
    private readonly LogLimiter _log;
    private readonly double _secondsPerTick;
    private DispatchQueue? _turns;
    private LivenessTimer? _timer;
    private int _ungated;
    private volatile bool _isWatchful;

    /// <param name="lastTrial">See <see cref="OverloadController"/>.</param>
    public OverloadGate(ServerMethod method, Dispatcher dispatcher, StrongBox<double> lastTrial)
    {
        _method = method;
        _dispatcher = dispatcher;
        var mayProbe = method.Descriptor.Kind == RpcMethodKind.Unary;
        _controller = new OverloadController(mayProbe, () => Volatile.Read(ref _ungated), lastTrial);
        _log = LogLimiter.ForCalls(dispatcher.Time);
        _secondsPerTick = 1.0 / dispatcher.Time.TimestampFrequency;
    }

    /// <summary>Whether calls must pass <see cref="EnterAsync"/>.</summary>
    public bool IsActive => Volatile.Read(ref _timer) is not null;

    private double Now => _dispatcher.Time.GetTimestamp() * _secondsPerTick;

    /// <summary>Waits until the call may start or its caller has left, or returns why the call is refused.</summary>
    public async ValueTask<RpcFaultException?> EnterAsync(IncomingCall call)
    {
        var decided = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        call.OverloadEntry = new OverloadEntry(_dispatcher.Callers.Of(call.Context!), TimeoutOf(call), decided.SetResult);
        lock (_gate)
        {
            _controller.OnArrived(Now, call.OverloadEntry);
            Publish();
        }

        if (!decided.Task.IsCompleted)
        {
            _method.Load.AddWaiting(1);
            await ((Task)decided.Task).WaitAsync(call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _method.Load.AddWaiting(-1);
        }

        if (!decided.Task.IsCompleted)
        {
            return null;
        }

        if (await decided.Task.ConfigureAwait(false))
        {
            // Handlers that compute then queue behind the gate, where they count, instead of in front of it.
            await _turns!;
            return null;
        }

        var name = _method.Descriptor.FullName;
        if (_log.ShouldLog(out var suppressed))
        {
            LogRefused(_dispatcher.Logger, name, suppressed + 1);
        }

        return new(RpcStatusCode.ResourceExhausted, $"{name} is overloaded, so the call didn't run. Try again later.")
        {
            MayHaveExecuted = false,
        };
    }

    /// <summary>Counts a call that has started without <see cref="EnterAsync"/>, and hasn't ended at once.</summary>
    public void CountUngated() => Interlocked.Increment(ref _ungated);

    /// <param name="gotThreadAt">When the dispatcher began with the call.</param>
    /// <param name="isCounted">Whether <see cref="CountUngated"/> was called for it.</param>
    public void Leave(IncomingCall call, long gotThreadAt, bool isCounted, RpcFaultException? fault)
    {
        if (isCounted)
        {
            Interlocked.Decrement(ref _ungated);
        }

        var knownEnd = isCounted ? _dispatcher.Time.GetTimestamp() : gotThreadAt;
        if (!_isWatchful && call.OverloadEntry is null && AgeOf(call, knownEnd) < AnswerHistory.Shortest)
        {
            return;
        }

        var latency = AgeOf(call, _dispatcher.Time.GetTimestamp());
        var timeout = TimeoutOf(call);

        // In a chain of services, the deadline can pass at the next server first.
        var hasGivenUp = call.HasCallerLeft || latency >= (fault?.Status == RpcStatusCode.DeadlineExceeded ? 0.9 : 1) * timeout;
        var end = new CallEnd(latency, call.Crowd, timeout)
        {
            GaveUp = hasGivenUp ? Math.Min(Math.Min(AgeOf(call, call.CancelledAt), latency), timeout) : null,
            IsAnswered = !hasGivenUp && fault is null,
            Queued = AgeOf(call, gotThreadAt),
        }.WithPoolDelay(_dispatcher.Stalls.MeasurePoolDelay().TotalSeconds);
        lock (_gate)
        {
            _controller.OnEnded(Now, call.OverloadEntry, end);
            Publish();
        }
    }

    private double AgeOf(IncomingCall call, long timestamp) =>
        timestamp == long.MaxValue ? double.PositiveInfinity : (timestamp - call.ArrivedAt) * _secondsPerTick;

    private double TimeoutOf(IncomingCall call) => AgeOf(call, call.Deadline.On(_dispatcher.Time));

    private void Tick()
    {
        lock (_gate)
        {
            _controller.Advance(Now);
            Publish();
            _timer?.Set(TimeSpan.FromSeconds(_controller.Cause!.Patience / 16));
        }
    }

    private void Publish()
    {
        _isWatchful = _controller.IsWatchful;
        if (_method.Load.IsOverloaded != _controller.IsOverloaded)
        {
            _method.Load.IsOverloaded = _controller.IsOverloaded;
        }

        if (_controller.Cause is not { } cause)
        {
            _timer?.Dispose();
            _timer = null;
            return;
        }

        if (_timer is null)
        {
            _turns ??= new DispatchQueue(_dispatcher.Time);
            _timer = new LivenessTimer(_dispatcher.Time, () => _dispatcher.Stalls.QueueUrgent(Tick));
            _timer.Set(TimeSpan.FromSeconds(cause.Patience / 16));
        }
    }

    [LoggerMessage(1130, LogLevel.Warning,
        "{Method} is overloaded, and refuses the calls that it can't answer in time ({Count} since the last message)")]
    private static partial void LogRefused(ILogger logger, string method, long count);
}
