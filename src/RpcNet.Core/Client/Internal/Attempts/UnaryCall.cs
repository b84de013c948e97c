using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using RpcNet.Diagnostics;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>A pooled unary call that the caller awaits.</summary>
/// <remarks>
/// It awaits a first attempt that is ready by itself, so that a call which succeeds at once allocates nothing. Everything
/// else goes to the <see cref="AttemptLoop"/>.
/// </remarks>
internal sealed class UnaryCall<TRequest, TResponse> : ClientCall, IValueTaskSource<TResponse>, IOnceAwaited
{
    private static readonly CallPool<UnaryCall<TRequest, TResponse>> Pool = new();

    private readonly Action _onCompleted;
    private readonly MessageSnapshot<TRequest> _snapshot = new(isReused: true);
    private RpcUnaryMethod<TRequest, TResponse> _method = null!;
    private string _methodName = "";
    private TRequest _request = default!;
    private ExecutionContext? _context;
    private Exception? _error;
    private Attempt _first;
    private bool _isMeasured;
    private ConfiguredValueTaskAwaitable<AttemptResult<TResponse>>.ConfiguredValueTaskAwaiter _awaiter;
    private OnceAwaited<TResponse> _completion;

    public UnaryCall() => _onCompleted = OnCompleted;

    /// <param name="arguments">Null unless filters have had the request serialized.</param>
    public static ValueTask<TResponse> InvokeAsync(
        ChannelInvoker invoker,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        MessageSnapshot<TRequest>? arguments,
        in CallStart start,
        CancellationToken cancellationToken)
    {
        var isMeasured = RpcTelemetry.IsClientEnabled;
        if (cancellationToken.IsCancellationRequested && !isMeasured)
        {
            return ValueTask.FromCanceled<TResponse>(cancellationToken);
        }

        var call = Pool.Rent();
        call.Start(invoker, method, start, cancellationToken);
        call.Arguments = arguments;
        call._method = method;
        call._methodName = method.FullName;
        call._request = request;
        call._isMeasured = isMeasured;
        var task = new ValueTask<TResponse>(call, call._completion.Version);
        ValueTask<AttemptResult<TResponse>> begun;
        try
        {
            begun = isMeasured ? call.BeginMeasuredAsync(invoker) : call.BeginAsync(invoker);
        }
        catch (Exception e)
        {
            // As with an async method, the task has every failure, even that of an allocation.
            begun = ValueTask.FromException<AttemptResult<TResponse>>(e);
        }

        call.Await(begun);
        return task;
    }

    TResponse IValueTaskSource<TResponse>.GetResult(short token)
    {
        _completion.Claim(token, _methodName);
        try
        {
            return _completion.GetResult(token);
        }
        finally
        {
            Reset();
            _method = null!;
            (_request, _context) = (default!, null);
            _completion.Reset();
            Pool.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<TResponse>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<TResponse>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(this, continuation, state, token, flags);

    void IOnceAwaited.Resume() => _completion.Resume();

    /// <summary>Begins the call within its span. As with an async method, the caller's own context doesn't change.</summary>
    private ValueTask<AttemptResult<TResponse>> BeginMeasuredAsync(ChannelInvoker invoker)
    {
        var outer = ExecutionContext.Capture();
        var outerActivity = outer is null ? Activity.Current : null;
        try
        {
            Span = Channel.Telemetry.Start(Method);
            _context = ExecutionContext.Capture();
            return CancellationToken.IsCancellationRequested
                ? ValueTask.FromCanceled<AttemptResult<TResponse>>(CancellationToken)
                : BeginAsync(invoker);
        }
        finally
        {
            if (outer is not null)
            {
                ExecutionContext.Restore(outer);
            }
            else
            {
                // The caller suppresses the flow of its context.
                Activity.Current = outerActivity is { IsStopped: false } ? outerActivity : null;
            }
        }
    }

    private ValueTask<AttemptResult<TResponse>> BeginAsync(ChannelInvoker invoker)
    {
        Tracker.Begin(Channel.Telemetry.FindOpenCalls(Method), StartedAt);
        Channel.ThrowIfClosed(hasStarted: false, mayHaveExecuted: false);
        Prepare(_method.GetAffinityKey?.Invoke(_request));
        Arguments ??= invoker.ReadArguments(_method, _method.Request, _request, Options, _snapshot);
        var adding = AddTokenAsync();
        return adding.IsCompletedSuccessfully ? SendFirstAsync() : SendFirstAfterAsync(adding);
    }

    private ValueTask<AttemptResult<TResponse>> SendFirstAsync()
    {
        if (!HasOneServer && Method.Idempotent && Channel.Recorder.HedgingDelay(Method) is { } delay)
        {
            return HedgeAsync(delay);
        }

        var first = Pick([]);
        var isReady = IsReady(first);

        // A token can expire while the call waits for a filter or a connection, and only the loop renews it.
        if (!isReady || (Credentials is not null && (Credentials.MayBeOld || !first.Subchannel.IsConnected)))
        {
            return LoopAsync(first, isReady);
        }

        _first = Begin(first);
        _context = ExecutionContext.Capture();
        return SendAsync(_first, MayHaveWaited ? Deadline.Remaining : Timeout);
    }

    // Inlined, the state machines of these three would be cleared on the stack of every call.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private async ValueTask<AttemptResult<TResponse>> SendFirstAfterAsync(ValueTask addingToken)
    {
        await addingToken.ConfigureAwait(false);
        Channel.ThrowIfClosed(hasStarted: true, mayHaveExecuted: false);
        return await SendFirstAsync().ConfigureAwait(false);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<AttemptResult<TResponse>> HedgeAsync(TimeSpan delay) => FinishAsync(Hedging.RunAsync(this, SendAsync, delay));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<AttemptResult<TResponse>> LoopAsync(Attempt first, bool isReady) => FinishAsync(Loop.RunAsync(SendAsync, first, isReady));

    private ValueTask<AttemptResult<TResponse>> SendAsync(Attempt attempt) => SendAsync(attempt, Deadline.Remaining);

    // The runtime can't devirtualize a generic interface method, and looks it up for each call.
    private ValueTask<AttemptResult<TResponse>> SendAsync(in Attempt attempt, TimeSpan? remaining) => attempt.Lease?.Subchannel is Subchannel subchannel
        ? subchannel.InvokeUnaryAsync(_method, _request, SetupOf(attempt), remaining, CancellationToken)
        : attempt.Subchannel.InvokeUnaryAsync(_method, _request, SetupOf(attempt), remaining, CancellationToken);

    private void Await(ValueTask<AttemptResult<TResponse>> task)
    {
        _awaiter = task.ConfigureAwait(false).GetAwaiter();
        if (_awaiter.IsCompleted)
        {
            OnCompleted();
        }
        else
        {
            _awaiter.UnsafeOnCompleted(_onCompleted);
        }
    }

    /// <summary>Runs where the task completed, which is a thread that may run user code, so the awaiting code may continue inline.</summary>
    private void OnCompleted()
    {
        AttemptResult<TResponse> result = default;
        Exception? error = null;
        try
        {
            result = _awaiter.GetResult();
            if (_first.Exists && result.Ticket is null)
            {
                OnFirstAnswered();
            }
        }
        catch (Exception e)
        {
            error = e;
        }

        _awaiter = default;
        if (error is null && result.Ticket is null)
        {
            Complete(result.Value, error: null);
        }
        else
        {
            OnUnanswered(error, new Setback(error as RpcFaultException, result.Ticket));
        }
    }

    private void OnFirstAnswered()
    {
        Channel.Recorder.OnAnswer(this, _first);
        Received = _first.Received;
        _first.Dispose();
        _first = default;
        if (Received is not null)
        {
            RunAsCaller(static call => ((ClientCall)call!).Finish());
        }
    }

    private void OnUnanswered(Exception? error, Setback setback)
    {
        var first = _first;
        _first = default;
        if (first.Exists && error is null or RpcFaultException)
        {
            RunAsCaller(state => _ = ContinueAsync(first, setback));
            return;
        }

        first.Dispose();
        Complete(default!, error);
    }

    /// <summary>Goes on after the first attempt. Unlike <see cref="ClientCall.FinishAsync"/>, it doesn't throw the outcome.</summary>
    private async Task ContinueAsync(Attempt first, Setback setback)
    {
        RunOutcome<TResponse> outcome = default;
        Exception? error;
        try
        {
            outcome = await Loop.RunAsync(SendAsync, first, isReady: false, setback).ConfigureAwait(false);
            Received = outcome.Received;
            Finish();
            error = outcome.Fault;
        }
        catch (Exception e)
        {
            error = e;
        }

        Complete(outcome.Result, error);
    }

    private void Complete(TResponse response, Exception? error)
    {
        Release(error);
        if (error is null)
        {
            _completion.SetResult(response);
        }
        else
        {
            _completion.SetException(error);
        }
    }

    /// <summary>The caller may take the result much later, or never.</summary>
    private void Release(Exception? error)
    {
        Tracker.End(error);
        _snapshot.Clear();
        Arguments = null;
        if (_isMeasured)
        {
            _error = error;
            RunAsCaller(static call => ((UnaryCall<TRequest, TResponse>)call!).EndMeasurement());
            _error = null;
        }
    }

    private void EndMeasurement()
    {
        try
        {
            Channel.Telemetry.End(Span, Method, Age, _error);
        }
        catch (OutOfMemoryException)
        {
            // The caller needs its outcome more than the measurement.
        }
    }

    /// <summary>Runs code with the caller's ambient data, which callbacks, tokens and spans need.</summary>
    private void RunAsCaller(ContextCallback code)
    {
        if (_context is null)
        {
            code(this);
        }
        else
        {
            ExecutionContext.Run(_context, code, this);
        }
    }
}
