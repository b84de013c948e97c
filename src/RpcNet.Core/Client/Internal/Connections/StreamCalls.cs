using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns the calls of a connection that have a stream of their own, or wait for one: it opens, counts and recalls them. Any thread may use
/// it. Its lock guards only the set of open calls.
/// </summary>
internal sealed class StreamCalls(
    ITransportConnection transport, ConnectionStatus status, YieldingCalls yielding, DrainWatch drain,
    RequestWriter requests, ResponseReader responses)
{
    private readonly Lock _gate = new();
    private readonly HashSet<StreamAttempt> _open = [];
    private CancellationTokenSource _interrupted = new();
    private int _count;

    /// <summary>Includes the calls that wait for a stream, and those that are closing theirs.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Cancelled when the calls that wait for a stream should look for another connection.</summary>
    public CancellationToken Interrupted => Volatile.Read(ref _interrupted).Token;

    public void Interrupt() => _ = Interlocked.Exchange(ref _interrupted, new CancellationTokenSource()).CancelAsync();

    /// <summary>Opens the stream of an attempt. The caller disposes the attempt.</summary>
    public ValueTask<StreamAttempt> OpenAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken) =>
        requests.Parameters.NeedsProbe(method)
            ? ProbeAndOpenAsync(method, setup, cancellationToken)
            : OpenStreamAsync(method, setup, cancellationToken);

    /// <summary>The call can't be recalled any more. It still counts until <see cref="OnClosed"/>.</summary>
    public void OnClosing(StreamAttempt call)
    {
        lock (_gate)
        {
            _open.Remove(call);
        }
    }

    public void OnClosed()
    {
        Interlocked.Decrement(ref _count);
        drain.OnCallEnded();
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

    private async ValueTask<StreamAttempt> ProbeAndOpenAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var probe = await OpenStreamAsync(method, setup, cancellationToken).ConfigureAwait(false);
        requests.Parameters.Learn(method, await StreamAttempt.ProbeAsync(probe).ConfigureAwait(false));
        return await OpenStreamAsync(method, setup, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<StreamAttempt> OpenStreamAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        var interrupted = Interrupted;
        Interlocked.Increment(ref _count);
        yielding.MakeRoom(Count);
        if (!status.IsReady)
        {
            OnClosed();
            throw status.CreateLostFault(error: null, mayHaveExecuted: false);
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

            yielding.OnStarted(setup);
            return call;
        }
        catch (Exception e)
        {
            _ = opening?.ContinueWith(
                static late => late.Exception is null ? late.Result.DisposeAsync().AsTask() : Task.CompletedTask,
                CancellationToken.None, TaskContinuationOptions.NotOnCanceled, TaskScheduler.Default);
            lifetime.Dispose();
            OnClosed();
            lifetime.ThrowIfEnded(mayHaveExecuted: false);
            if (e is OutOfMemoryException)
            {
                throw Faults.RequestFailure(method, e);
            }

            throw e is OperationCanceledException or TransportException
                ? status.CreateLostFault(e as TransportException, mayHaveExecuted: false)
                : e;
        }
    }
}
