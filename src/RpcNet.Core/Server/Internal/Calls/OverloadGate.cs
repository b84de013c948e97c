using Microsoft.Extensions.Logging;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Runs a method's <see cref="OverloadController"/>: it has the lock, the clock and the waiting tasks.</summary>
/// <remarks>All members can be called concurrently. While there's no limit, a call of a few milliseconds takes no lock.</remarks>
internal sealed class OverloadGate
{
    private readonly Lock _gate = new();
    private readonly ServerMethod _method;
    private readonly CallerKeys _callers;
    private readonly StallMonitor _stalls;
    private readonly TimeProvider _time;
    private readonly OverloadLog _log;
    private readonly OverloadController _controller;

    /// <summary>The time since 1970 at timestamp 0, so that servers raise their limits together.</summary>
    private readonly TimeSpan _epoch;
    private DispatchQueue? _turns;
    private LivenessTimer? _timer;

    public OverloadGate(ServerMethod method, CallerKeys callers, TimeProvider time, ILogger logger)
    {
        _method = method;
        _callers = callers;
        _stalls = StallMonitor.For(time);
        _time = time;
        _epoch = _time.GetUtcNow() - DateTimeOffset.UnixEpoch - _time.GetElapsedTime(0);
        _log = new OverloadLog(method.Descriptor.FullName, _time, logger);
        var isStream = method.Descriptor.Kind != RpcMethodKind.Unary;
        _controller = new OverloadController(method.Load, isStream, _log, OverloadRules.All);
    }

    /// <summary>Whether calls must pass <see cref="EnterAsync"/>.</summary>
    public bool IsActive => Volatile.Read(ref _timer) is not null;

    private TimeSpan Now => _epoch + _time.GetElapsedTime(0);

    /// <summary>Waits until the call may start or its caller has left, or returns why the call is refused.</summary>
    public async ValueTask<RpcFaultException?> EnterAsync(IncomingCall call)
    {
        var decided = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var span = new CallSpan(_epoch + _time.GetElapsedTime(0, call.ArrivedAt), TimeoutOf(call));
        call.Admission.OverloadEntry = new OverloadEntry(_callers.Of(call.Context!), span, decided.SetResult);
        lock (_gate)
        {
            _controller.Enter(call.Admission.OverloadEntry, Now);
            Publish();
        }

        await ((Task)decided.Task).WaitAsync(call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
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

        _log.OnRefused();
        var message = $"{_method.Descriptor.FullName} is overloaded, so the call didn't run. Try again later.";
        return new RpcFaultException(RpcStatusCode.ResourceExhausted, message) { MayHaveExecuted = false };
    }

    /// <summary>Takes the end of a call, whether or not it has passed <see cref="EnterAsync"/>.</summary>
    /// <param name="fault">Null if the handler has returned a result, even too late.</param>
    public void Leave(IncomingCall call, RpcFaultException? fault)
    {
        var age = _time.GetElapsedTime(call.ArrivedAt);
        if (age < OverloadController.ShortestCall && call.Admission.OverloadEntry is null)
        {
            if (!call.HasCallerLeft && !IsRefusal(call, fault))
            {
                _method.Load.CountAnswer();
            }

            return;
        }

        var end = Describe(call, age, fault);
        lock (_gate)
        {
            _controller.Leave(call.Admission.OverloadEntry, end, Now);
            Publish();
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private bool IsRefusal(IncomingCall call, RpcFaultException? fault) =>
        fault is not null && call.Progress.IsRefusal(fault, _method.Descriptor);

    private CallEnd Describe(IncomingCall call, TimeSpan age, RpcFaultException? fault)
    {
        var timeout = TimeoutOf(call);
        var waited = Min(age, Min(timeout, AgeOf(call, call.CancelledAt)));

        // The deadline passes at the client first, and in a chain of services perhaps at the next server.
        var wasCutOff = call.HasCallerLeft || fault?.Status == RpcStatusCode.DeadlineExceeded;
        var hasTimedOut = waited >= (wasCutOff ? timeout * (1 - Outlook.Margin) : timeout);

        // A caller often ends a stream because it has what it needs.
        var hasLeftEmptyHanded = call.HasCallerLeft && !call.HasSentItem;
        var outcome = CallOutcome.Answered;
        if (hasTimedOut || hasLeftEmptyHanded)
        {
            var hasRunOn = fault is null && age - waited > OverloadController.ShortestCall;
            outcome = hasRunOn ? CallOutcome.FinishedLate : CallOutcome.GivenUp;
        }
        else if (IsRefusal(call, fault))
        {
            outcome = CallOutcome.Refused;
        }

        return new CallEnd(outcome, waited, timeout, call.Admission.AnswersBefore) { PoolDelay = _stalls.MeasurePoolDelay() };
    }

    private TimeSpan AgeOf(IncomingCall call, long timestamp) =>
        timestamp == long.MaxValue ? CallSpan.Never : _time.GetElapsedTime(call.ArrivedAt, timestamp);

    private TimeSpan TimeoutOf(IncomingCall call) => CallSpan.Limit(AgeOf(call, call.Deadline.On(_time)));

    private void Tick()
    {
        lock (_gate)
        {
            _controller.Advance(Now);
            Publish();
            _timer?.Set(_controller.TickInterval!.Value);
        }
    }

    private void Publish()
    {
        var isOverloaded = _controller.State == OverloadState.Shedding;
        if (_method.Load.IsOverloaded != isOverloaded)
        {
            _method.Load.IsOverloaded = isOverloaded;
        }

        if (_controller.TickInterval is not { } interval)
        {
            _timer?.Dispose();
            _timer = null;
        }
        else if (_timer is null)
        {
            _turns ??= new DispatchQueue(_time);
            _timer = _stalls.CreateUrgentTimer(Tick);
            _timer.Set(interval);
        }
    }
}
