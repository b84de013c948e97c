using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using RpcNet.Balancing;
using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>A pooled unary call that the caller awaits.</summary>
/// <remarks>
/// It waits for the first attempt by itself, without the state machine of <see cref="ClientCall.RunAsync"/>, so that a call which succeeds
/// at once allocates nothing. Every other outcome is handed to that loop.
/// </remarks>
internal sealed class UnaryCall<TRequest, TResponse> : ClientCall, IValueTaskSource<TResponse>, IOnceAwaited
{
    private static readonly CallPool<UnaryCall<TRequest, TResponse>> Pool = new();

    private readonly Action _onCompleted;
    private RpcUnaryMethod<TRequest, TResponse> _method = null!;
    private TRequest _request = default!;
    private ExecutionContext? _context;
    private Attempt _first;
    private ConfiguredValueTaskAwaitable<TResponse>.ConfiguredValueTaskAwaiter _awaiter;
    private OnceAwaited<TResponse> _completion;

    public UnaryCall() => _onCompleted = OnCompleted;

    private bool IsAtFirstAttempt => _first.Lease is not null;

    public static ValueTask<TResponse> InvokeAsync(
        ChannelContext router,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        CancellationToken cancellationToken) => router.Telemetry.IsEnabled
        ? MeasureAsync(router, method, request, options, onlyServer, cancellationToken)
        : StartAsync(router, method, request, options, onlyServer, span: null, cancellationToken);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ValueTask<TResponse> MeasureAsync(
        ChannelContext router,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        CancellationToken cancellationToken)
    {
        // A second object passes the outcome on, so that a measured call can be awaited exactly as any other.
        var relay = Pool.Rent();
        relay._method = method;
        var task = new ValueTask<TResponse>(relay, relay._completion.Version);
        relay.Await(router.Telemetry.MeasureAsync(
            method,
            (router, method, request, options, onlyServer, cancellationToken),
            static (c, span) => StartAsync(c.router, c.method, c.request, c.options, c.onlyServer, span, c.cancellationToken)));
        return task;
    }

    private static ValueTask<TResponse> StartAsync(
        ChannelContext router,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        ClientSpan? span,
        CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<TResponse>(cancellationToken);
        }

        var call = Pool.Rent();
        call.Start(router, method, options, onlyServer, cancellationToken);
        (call._method, call._request, call.Span) = (method, request, span);
        var task = new ValueTask<TResponse>(call, call._completion.Version);
        call.Await(call.BeginAsync());
        return task;
    }

    TResponse IValueTaskSource<TResponse>.GetResult(short token)
    {
        _completion.Claim(token, _method);
        try
        {
            return _completion.GetResult(token);
        }
        finally
        {
            Reset();
            (_request, _context) = (default!, null);
            _completion.Reset();
            Pool.Return(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<TResponse>.GetStatus(short token) => _completion.GetStatus(token);

    void IValueTaskSource<TResponse>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(this, continuation, state, token, flags);

    void IOnceAwaited.Resume() => _completion.Resume();

    private ValueTask<TResponse> BeginAsync()
    {
        try
        {
            Router.ThrowIfClosed(hasStarted: false, mayHaveExecuted: false);
            if (!HasOneServer && Method.Idempotent && Router.Recorder.HedgingDelay(Method) is { } delay)
            {
                return HedgeAsync(delay);
            }

            if (Router.Picker.TryPick(this, out var endpoint) is not { } lease)
            {
                return SearchAsync(endpoint);
            }

            var attempt = _first = Router.Picker.Begin(this, endpoint!, lease);
            _context = ExecutionContext.Capture();
            return SendAsync(attempt);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<TResponse>(e);
        }
    }

    // Inlined, the state machines of these two would be cleared on the stack of every call.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<TResponse> HedgeAsync(TimeSpan delay) => FinishAsync(Hedging.RunAsync(this, SendAsync, delay));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private ValueTask<TResponse> SearchAsync(RpcEndpoint? selected) => FinishAsync(RunAsync(Router.Picker.SearchAsync(this, selected), SendAsync));

    private ValueTask<TResponse> SendAsync(Attempt attempt)
    {
        // The runtime can't devirtualize a generic interface method, and looks it up for each call.
        var timeout = HasHistory ? Remaining : Timeout;
        return attempt.Subchannel is Subchannel subchannel
            ? subchannel.InvokeUnaryAsync(_method, _request, SetupOf(attempt), timeout, CancellationToken)
            : attempt.Subchannel.InvokeUnaryAsync(_method, _request, SetupOf(attempt), timeout, CancellationToken);
    }

    private void Await(ValueTask<TResponse> task)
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
        TResponse response = default!;
        Exception? error = null;
        try
        {
            response = _awaiter.GetResult();
            if (IsAtFirstAttempt)
            {
                Router.Recorder.OnAnswer(this, _first);
                Received = _first.Received;
                _first.Dispose();
                _first = default;
                Finish();
            }
        }
        catch (Exception e)
        {
            error = e;
        }

        _awaiter = default;
        if (error is null)
        {
            _completion.SetResult(response);
        }
        else if (IsAtFirstAttempt)
        {
            Continue(_first, error);
        }
        else
        {
            _completion.SetException(error);
        }
    }

    /// <summary>Goes on after the first attempt has failed, with the caller's ambient data, which filters and spans need.</summary>
    private void Continue(Attempt first, Exception error)
    {
        _first = default;
        if (_context is null)
        {
            Run(null);
        }
        else
        {
            ExecutionContext.Run(_context, Run, null);
        }

        void Run(object? state) => Await(FinishAsync(RetryAsync(first, error)));
    }

    private ValueTask<(TResponse, ReceivedMetadata?)> RetryAsync(Attempt first, Exception? error) => RunAsync(
        new ValueTask<Attempt>(first),
        attempt => Interlocked.Exchange(ref error, null) is { } outcome ? ValueTask.FromException<TResponse>(outcome) : SendAsync(attempt));
}
