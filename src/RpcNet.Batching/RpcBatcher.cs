namespace RpcNet.Batching;

/// <summary>
/// Gathers single calls into batches, for handlers that are faster with many at once. Each caller keeps its own deadline, cancellation and error.
/// </summary>
/// <typeparam name="TRequest">What a caller sends.</typeparam>
/// <typeparam name="TResponse">What it gets.</typeparam>
/// <remarks>All members can be called concurrently. One object serves a whole process: register it with <c>AddRpcBatcher</c>.</remarks>
public sealed class RpcBatcher<TRequest, TResponse> : IAsyncDisposable
{
    /// <summary>
    /// Marks the batcher's exceptions. A server looks inside them for the cause, and doesn't take their MayHaveExecuted for the
    /// word of the handler that lets them escape.
    /// </summary>
    private const string Mark = "RpcNet.IsFromBatcher";

    private readonly Func<IReadOnlyList<RpcBatchCall<TRequest, TResponse>>, CancellationToken, ValueTask> _handler;
    private readonly RpcBatchOptions _options;
    private readonly TimeProvider _time;
    private readonly KeyValuePair<string, object?> _name;
    private readonly ITimer _timer;
    private readonly Action<object?> _onAbandoned;
    private readonly Lock _gate = new();
    private readonly LinkedList<RpcBatchCall<TRequest, TResponse>> _queue = new();
    private readonly HashSet<Task> _batches = [];
    private bool _isDisposed;

    /// <summary>Creates a batcher.</summary>
    /// <param name="handler">Returns a response for each request, in the same order. If it throws, all calls of the batch fail.</param>
    /// <param name="options">How calls are gathered.</param>
    /// <param name="time">The clock; null uses the system clock.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public RpcBatcher(
        Func<IReadOnlyList<TRequest>, CancellationToken, ValueTask<IReadOnlyList<TResponse>>> handler, RpcBatchOptions? options = null, TimeProvider? time = null)
        : this(AnswerAll(handler), time, options)
    {
    }

    private RpcBatcher(Func<IReadOnlyList<RpcBatchCall<TRequest, TResponse>>, CancellationToken, ValueTask> handler, TimeProvider? time, RpcBatchOptions? options)
    {
        _handler = handler;
        _options = options ?? new RpcBatchOptions();
        _options.Validate();
        _time = time ?? TimeProvider.System;
        _onAbandoned = call => OnAbandoned((RpcBatchCall<TRequest, TResponse>)call!);
        _name = new("rpcnet.batch.name", _options.Name ?? typeof(TRequest).Name);
        _timer = _time.CreateTimer(static batcher => ((RpcBatcher<TRequest, TResponse>)batcher!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Creates a batcher whose handler ends each call by itself, for errors that concern only one of them.</summary>
    /// <param name="handler">Sets the outcome of each call.</param>
    /// <param name="options">How calls are gathered.</param>
    /// <param name="time">The clock; null uses the system clock.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public static RpcBatcher<TRequest, TResponse> ForCalls(
        Func<IReadOnlyList<RpcBatchCall<TRequest, TResponse>>, CancellationToken, ValueTask> handler, RpcBatchOptions? options = null, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return new(handler, time, options);
    }

    /// <summary>Adds a call to the next batch and waits for its response.</summary>
    /// <exception cref="RpcFaultException">
    /// ResourceExhausted: the queue is full. Unavailable: the server is shutting down. In both cases the batch handler hasn't got the
    /// request. If a service's method lets the fault escape, its caller tries another server only if the method is idempotent.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public Task<TResponse> InvokeAsync(TRequest request, CancellationToken cancellationToken = default) =>
        Enqueue(request, startsAtOnce: true, cancellationToken);

    /// <summary>Adds several calls at once, so that an idle handler doesn't begin with the first one alone.</summary>
    /// <returns>The responses, in the order of the requests. The first failure in that order cancels the other calls.</returns>
    /// <exception cref="RpcFaultException">A call was refused, as in <see cref="InvokeAsync"/>. Others may have run.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task<TResponse[]> InvokeAllAsync(IEnumerable<TRequest> requests, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(requests);
        TRequest[] all = [.. requests];
        using var rest = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<TResponse>[] outcomes;
        lock (_gate)
        {
            outcomes = Array.ConvertAll(all, request => Enqueue(request, startsAtOnce: false, rest.Token));
            RunBatches();
        }

        try
        {
            foreach (var outcome in outcomes)
            {
                await outcome.ConfigureAwait(false);
            }
        }
        catch
        {
            await rest.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(outcomes)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }

        return await Task.WhenAll(outcomes).ConfigureAwait(false);
    }

    /// <summary>Refuses further calls and waits for those that were accepted.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] batches;
        do
        {
            lock (_gate)
            {
                _isDisposed = true;
                RunBatches();
                batches = [.. _batches];
            }

            await Task.WhenAll(batches).ConfigureAwait(false);
        }
        while (batches.Length > 0);

        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    private static Func<IReadOnlyList<RpcBatchCall<TRequest, TResponse>>, CancellationToken, ValueTask> AnswerAll(
        Func<IReadOnlyList<TRequest>, CancellationToken, ValueTask<IReadOnlyList<TResponse>>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return async (calls, cancellationToken) =>
        {
            var responses = await handler([.. calls.Select(static c => c.Request)], cancellationToken).ConfigureAwait(false);
            if (responses.Count != calls.Count)
            {
                throw new InvalidOperationException($"The batch handler returned {responses.Count} responses to {calls.Count} requests.");
            }

            for (var i = 0; i < responses.Count; i++)
            {
                calls[i].SetResult(responses[i]);
            }
        };
    }

    private static RpcFaultException NotRun(RpcStatusCode status, string message) =>
        new(status, message) { MayHaveExecuted = false, Data = { [Mark] = true } };

    private Task<TResponse> Enqueue(TRequest request, bool startsAtOnce, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<TResponse>(cancellationToken);
        }

        var call = new RpcBatchCall<TRequest, TResponse>(request, _time.GetTimestamp(), cancellationToken);
        lock (_gate)
        {
            if (_isDisposed)
            {
                return Task.FromException<TResponse>(NotRun(RpcStatusCode.Unavailable, "The server is shutting down."));
            }

            if (_queue.Count >= _options.MaxQueue)
            {
                var reason = $"The queue of {_name.Value} is full (MaxQueue: {_options.MaxQueue}).";
                return Task.FromException<TResponse>(NotRun(RpcStatusCode.ResourceExhausted, reason));
            }

            _queue.AddLast(call.Node);
            BatchMetrics.Queue.Add(1, _name);
            call.Watch(_onAbandoned);
            if (startsAtOnce || _queue.Count >= Math.Min(_options.MaxSize, _options.MaxQueue))
            {
                RunBatches();
            }
        }

        return call.Outcome;
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            RunBatches();
        }
    }

    private void OnAbandoned(RpcBatchCall<TRequest, TResponse> call)
    {
        lock (_gate)
        {
            if (call.Batch is null)
            {
                _queue.Remove(call.Node);
                BatchMetrics.Queue.Add(-1, _name);
            }
        }

        call.Abandon();
    }

    /// <summary>Runs the batches that are due, and sets the timer for the next one. Called under the lock.</summary>
    private void RunBatches()
    {
        while (_batches.Count < _options.MaxParallelBatches && _queue.First is { } first)
        {
            var wait = _options.MaxWait - _time.GetElapsedTime(first.Value.ArrivedAt);
            if (wait > TimeSpan.Zero && _queue.Count < _options.MaxSize && !_isDisposed)
            {
                _timer.Change(wait, Timeout.InfiniteTimeSpan);
                return;
            }

            _batches.Add(Start(TakeCalls()));
        }
    }

    /// <summary>Starts a batch. It belongs to several callers, so it mustn't have the ambient data of one, such as its deadline.</summary>
    private Task Start(RpcBatchCall<TRequest, TResponse>[] calls)
    {
        Task? batch = null;
        using (ExecutionContext.IsFlowSuppressed() ? (IDisposable?)null : ExecutionContext.SuppressFlow())
        {
            batch = Task.Run(async () =>
            {
                await RunAsync(calls).ConfigureAwait(false);
                lock (_gate)
                {
                    // The lock was held when the batch started, so the variable is set.
                    _batches.Remove(batch!);
                    RunBatches();
                }
            });
        }

        return batch;
    }

    private RpcBatchCall<TRequest, TResponse>[] TakeCalls()
    {
        var calls = new RpcBatchCall<TRequest, TResponse>[Math.Min(_queue.Count, _options.MaxSize)];
        var batch = new RunningBatch(calls.Length);
        for (var i = 0; i < calls.Length; i++)
        {
            calls[i] = _queue.First!.Value;
            calls[i].Batch = batch;
            _queue.RemoveFirst();
            BatchMetrics.Wait.Record(_time.GetElapsedTime(calls[i].ArrivedAt).TotalSeconds, _name);
        }

        BatchMetrics.Queue.Add(-calls.Length, _name);
        BatchMetrics.Size.Record(calls.Length, _name);
        return calls;
    }

    private async Task RunAsync(RpcBatchCall<TRequest, TResponse>[] calls)
    {
        try
        {
            await _handler(calls, calls[0].Batch!.Stopped).ConfigureAwait(false);
            Fail(calls, static () => new InvalidOperationException("The batch handler has ended without an outcome for this call."));
        }
        catch (Exception e)
        {
            // Whatever it is, it belongs to the callers. Each gets an exception of its own, because they throw it at the same time.
            Fail(calls, () => Wrap(e));
        }
    }

    private static Exception Wrap(Exception cause)
    {
        Exception wrapper = RpcFaultException.Of(cause) is { } fault
            ? new RpcFaultException(fault.Status, fault.Message, fault.Details, cause)
            {
                MayHaveExecuted = fault.MayHaveExecuted,
                Trailers = fault.Trailers,
                ValidationErrors = fault.ValidationErrors,
            }
            : new InvalidOperationException($"The batch failed: {cause.Message}", cause);

        wrapper.Data[Mark] = true;
        return wrapper;
    }

    private static void Fail(RpcBatchCall<TRequest, TResponse>[] calls, Func<Exception> createException)
    {
        foreach (var call in calls.Where(static c => !c.Outcome.IsCompleted))
        {
            call.SetException(createException());
        }
    }
}
