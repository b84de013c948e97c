using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns the calls of a connection that have a stream of their own: it counts, opens and recalls them. Any thread may use it.
/// </summary>
internal sealed class StreamCalls(
    ITransportConnection transport, ConnectionStatus status, DrainWatch drain,
    RequestWriter requests, ResponseReader responses, NegotiatedSettings settings)
{
    private readonly Lock _gate = new();
    private readonly HashSet<StreamAttempt> _open = [];
    private CancellationTokenSource _interrupted = new();
    private int _count;
    private int _streamingCount;

    /// <summary>Called after a call has left.</summary>
    public Action? Freed { get; set; }

    /// <summary>Identifies the server's process for its tickets; 0 if it issues none.</summary>
    public long ServerId => settings.Peer.Slots?.ServerId ?? 0;

    /// <summary>Includes the calls that are opening or closing their stream.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <inheritdoc cref="StreamFrameWriter.HasCompany"/>
    public Func<bool> HasSeveral => field ??= () => Volatile.Read(ref _streamingCount) > 1;

    public bool HasRoom => Count < settings.Peer.MaxCallsPerConnection;

    private CancellationToken Interrupted => Volatile.Read(ref _interrupted).Token;

    /// <summary>Ends the waits on this connection, because it has stopped being ready.</summary>
    public void Interrupt() => _ = Interlocked.Exchange(ref _interrupted, new CancellationTokenSource()).CancelAsync();

    /// <summary>Waits until a task has ended, the connection isn't ready, or the token is cancelled. It doesn't throw.</summary>
    public async Task WaitWhileReadyAsync(Task task, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Interrupted);
        if (status.IsReady)
        {
            await task.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Creates the fault of a call that wasn't sent, because the connection has stopped being ready.</summary>
    public RpcFaultException CreateLostFault() => status.CreateLostFault(error: null, mayHaveExecuted: false);

    /// <summary>Counts a call if there's room. The caller then calls <see cref="OpenAsync"/>.</summary>
    public bool TryEnter(RpcMethod method)
    {
        lock (_gate)
        {
            if (!HasRoom)
            {
                return false;
            }

            AddToCounts(method, 1);
            return true;
        }
    }

    /// <summary>The call can't be recalled any more. It still counts until <see cref="Leave"/>.</summary>
    public void OnClosing(StreamAttempt call)
    {
        lock (_gate)
        {
            _open.Remove(call);
        }
    }

    public void Leave(RpcMethod method)
    {
        AddToCounts(method, -1);
        drain.OnCallEnded();
        Freed?.Invoke();
    }

    /// <summary>Ends the calls that a filter chooses, with Unavailable.</summary>
    public void Recall(Func<ICallOwner, bool> filter, string message)
    {
        StreamAttempt[] calls;
        lock (_gate)
        {
            calls = [.. _open];
        }

        foreach (var call in calls.Where(c => filter(c.Owner)))
        {
            call.Recall(message);
        }
    }

    /// <summary>Opens the stream of a call that has entered. The caller disposes the attempt. A call that fails here has left.</summary>
    public async ValueTask<StreamAttempt> OpenAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        setup.Received?.Connection = transport;
        var interrupted = Interrupted;
        if (!status.IsReady)
        {
            Leave(method);
            throw CreateLostFault();
        }

        var lifetime = new DeadlineScope(method, setup.Deadline, cancellationToken);
        Task<ITransportStream>? opening = null;
        try
        {
            lifetime.ThrowIfEnded(mayHaveExecuted: false);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(lifetime.Token, interrupted);
            opening = transport.OpenStreamAsync(TransportStreamDirection.Bidirectional, either.Token).AsTask();
            using var warning = opening.IsCompleted ? null : setup.Owner.WatchWait(nameof(RpcLimits.CallsPerConnection));
            var stream = await lifetime.Limit(opening).ConfigureAwait(false);
            var call = new StreamAttempt(this, status, requests, responses, stream, method, setup, lifetime);
            lock (_gate)
            {
                _open.Add(call);
            }

            return call;
        }
        catch (Exception e)
        {
            _ = opening?.ContinueWith(
                static late => late.Exception is null ? late.Result.DisposeAsync().AsTask() : Task.CompletedTask,
                CancellationToken.None, TaskContinuationOptions.NotOnCanceled, TaskScheduler.Default);
            lifetime.Dispose();
            Leave(method);
            lifetime.ThrowIfEnded(mayHaveExecuted: false);
            if (e.IsOutOfMemory())
            {
                throw Faults.RequestFailure(method, e);
            }

            throw e is OperationCanceledException or TransportException
                ? status.CreateLostFault(e as TransportException, mayHaveExecuted: false)
                : e;
        }
    }

    private void AddToCounts(RpcMethod method, int change)
    {
        Interlocked.Add(ref _count, change);
        if (method.Kind != RpcMethodKind.Unary)
        {
            Interlocked.Add(ref _streamingCount, change);
        }
    }
}
