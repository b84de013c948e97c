using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>A pooled unary call that the caller awaits.</summary>
/// <remarks>
/// It waits for the first attempt by itself, without the state machine of <see cref="ClientCall.RunAsync"/>, so that a call which succeeds
/// at once allocates nothing. Every other outcome is handed to that loop.
/// </remarks>
internal sealed class UnaryClientCall<TRequest, TResponse> : ClientCall, IValueTaskSource<TResponse>, IOnceAwaited
{
    private static readonly CallPool<UnaryClientCall<TRequest, TResponse>> Pool = new();

    private readonly Action _onCompleted;
    private RpcUnaryMethod<TRequest, TResponse> _method = null!;
    private TRequest _request = default!;
    private ExecutionContext? _context;
    private Attempt? _first;
    private ConfiguredValueTaskAwaitable<TResponse>.ConfiguredValueTaskAwaiter _awaiter;
    private OnceAwaited<TResponse> _completion;

    public UnaryClientCall() => _onCompleted = OnCompleted;

    public static ValueTask<TResponse> InvokeAsync(
        CallRouter router,
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        RpcCallOptions? options,
        RpcEndpoint? onlyServer,
        CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<TResponse>(cancellationToken);
        }

        var call = Pool.Rent();
        call.Start(router, method, options, onlyServer, cancellationToken);
        (call._method, call._request) = (method, request);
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
            if (Method.Idempotent && !HasOneServer && Router.Recorder.HedgingDelay(Method) is { } delay)
            {
                return FinishAsync(Hedging.RunAsync(this, SendAsync, delay));
            }

            var picking = PickAsync();
            if (!picking.IsCompletedSuccessfully)
            {
                return FinishAsync(RunAsync(picking, SendAsync));
            }

            var attempt = picking.Result;
            (_first, _context) = (attempt, ExecutionContext.Capture());
            return SendAsync(attempt);
        }
        catch (Exception e)
        {
            return ValueTask.FromException<TResponse>(e);
        }
    }

    private ValueTask<TResponse> SendAsync(Attempt attempt) =>
        attempt.Subchannel.InvokeUnaryAsync(_method, _request, SetupOf(attempt), HasHistory ? Remaining : Timeout, CancellationToken);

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

    /// <summary>Runs where the task completed, which is on the thread pool, so the awaiting code may continue inline.</summary>
    private void OnCompleted()
    {
        var (awaiter, first) = (_awaiter, _first);
        (_awaiter, _first) = (default, null);
        TResponse response = default!;
        Exception? error = null;
        try
        {
            response = awaiter.GetResult();
            if (first is { } attempt)
            {
                first = null;
                attempt.Dispose();
                Router.Recorder.OnAnswer(this, attempt);
                Received = attempt.Received;
                Finish();
            }
        }
        catch (Exception e)
        {
            error = e;
        }

        if (error is null)
        {
            _completion.SetResult(response);
        }
        else if (first is { } failed)
        {
            Continue(failed, error);
        }
        else
        {
            _completion.SetException(error);
        }
    }

    /// <summary>Goes on after the first attempt has failed, with the caller's ambient data, which filters and spans need.</summary>
    private void Continue(Attempt first, Exception error)
    {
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
