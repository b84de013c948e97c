using RpcNet.Framing;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns the calls of a connection that have a stream of their own, or wait for one: it opens, counts and recalls them. Any thread may use
/// it. Its lock guards the open and the held calls, and the decision whether a call has room.
/// </summary>
internal sealed class StreamCalls(
    ITransportConnection transport, ConnectionStatus status, YieldingCalls yielding, DrainWatch drain,
    ConnectionRest rest, RequestWriter requests, ResponseReader responses, NegotiatedSettings settings)
{
    private readonly Lock _gate = new();
    private readonly HashSet<StreamAttempt> _open = [];
    private readonly Signal _allHaveAsked = new();

    /// <summary>Streaming calls that wait until <see cref="Draining"/> leaves room, oldest first. They aren't counted yet.</summary>
    private readonly LinkedList<(RpcMethod Method, TaskCompletionSource Admitted)> _held = [];
    private CancellationTokenSource _interrupted = new();
    private int _count;
    private int _streamingCount;
    private TimeSpan? _fullSince;
    private int _endedSinceFull;

    /// <summary>Calls that have entered, but haven't asked the transport for their stream yet.</summary>
    private int _entering;

    public NegotiatedSettings Settings => settings;

    /// <summary>The connections that this one has replaced. Set before the first call.</summary>
    public DrainingConnections? Draining { get; set; }

    /// <summary>How many calls on streams the server runs at once.</summary>
    public int Limit => settings.Peer.MaxCallsPerConnection;

    /// <summary>Includes the calls that wait for a stream, and those that are closing theirs.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The part of <see cref="Count"/> that isn't unary.</summary>
    public int StreamingCount => Volatile.Read(ref _streamingCount);

    /// <inheritdoc cref="StreamFrameWriter.HasCompany"/>
    public Func<bool> HasSeveral => field ??= () => StreamingCount > 1;

    /// <summary>Whether a new call gets a stream without any streaming call having to end.</summary>
    public bool HasRoom => Count < Limit || !IsHeldByStreamingCalls;

    /// <summary>Whether calls wait for a stream, and may do so for as long as the streaming calls last.</summary>
    public bool HasBlockedCalls => _held.Count > 0 || (Count > Limit && IsHeldByStreamingCalls);

    /// <summary>Cancelled when the calls that wait for a stream should look for another connection.</summary>
    public CancellationToken Interrupted => Volatile.Read(ref _interrupted).Token;

    // A streaming call may never end. Unary calls do, so while they have most of the streams, the line keeps moving.
    private bool IsHeldByStreamingCalls => 2 * StreamingCount >= Limit;

    private bool DrainingLeavesRoom =>
        Draining is null || Draining.IsEmpty || Draining.LeaveRoom(StreamingCount, settings.Peer);

    public void Interrupt() => _ = Interlocked.Exchange(ref _interrupted, new CancellationTokenSource()).CancelAsync();

    /// <summary>
    /// Returns how long the connection has been without room, counting from the first time that this is asked. It starts
    /// again at zero when half of the streams have ended, because the line is then moving.
    /// </summary>
    public TimeSpan MeasureStandstill(TimeSpan now)
    {
        lock (_gate)
        {
            if (_fullSince is null || 2 * _endedSinceFull >= Limit)
            {
                (_fullSince, _endedSinceFull) = (now, 0);
            }

            return now - _fullSince.Value;
        }
    }

    /// <summary>Opens the stream of an attempt, here or through the overflow. The caller disposes the attempt.</summary>
    public async ValueTask<StreamAttempt> OpenAsync(
        RpcMethod method, CallSetup setup, IStreamOverflow overflow, CancellationToken cancellationToken) => TryEnter(method)
        ? await OpenEnteredAsync(method, setup, cancellationToken).ConfigureAwait(false)
        : await overflow.OpenAsync(this, method, setup, cancellationToken).ConfigureAwait(false);

    /// <summary>Counts a call if there's room. The caller then calls <see cref="OpenEnteredAsync"/> or <see cref="CancelEntry"/>.</summary>
    public bool TryEnter(RpcMethod method)
    {
        lock (_gate)
        {
            if (!HasRoom || MustHold(method))
            {
                return false;
            }

            AddToCounts(method, 1);
            _entering++;
            return true;
        }
    }

    /// <summary>Opens the stream of a call that has entered. A call that fails here has left.</summary>
    public ValueTask<StreamAttempt> OpenEnteredAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        try
        {
            // It asks the transport before it first waits.
            return OpenStreamAsync(method, setup, leaveLine: default, cancellationToken);
        }
        finally
        {
            EndEntry();
        }
    }

    public void CancelEntry(RpcMethod method)
    {
        EndEntry();
        Leave(method);
    }

    /// <summary>Opens the stream of a call that has found no room, when the server allows it.</summary>
    /// <param name="leaveLine">Ends the wait with a fault. It has no effect on an open stream.</param>
    public async Task<StreamAttempt> WaitInLineAsync(
        RpcMethod method, CallSetup setup, CancellationToken leaveLine, CancellationToken cancellationToken)
    {
        await CountWhenAdmittedAsync(method, setup, leaveLine, cancellationToken).ConfigureAwait(false);
        Task? allHaveAsked = null;
        lock (_gate)
        {
            if (_entering > 0)
            {
                allHaveAsked = _allHaveAsked.Next;
            }
        }

        // The transport serves calls in the order in which they ask. This one must not take the stream that another was promised.
        if (allHaveAsked is not null)
        {
            await allHaveAsked.WaitAsync(leaveLine).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await OpenStreamAsync(method, setup, leaveLine, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Counts and wakes the held calls that have room now. Returns whether there were any.</summary>
    public bool AdmitHeldCalls()
    {
        lock (_gate)
        {
            var before = _held.Count;
            while (_held.First is { } first && DrainingLeavesRoom)
            {
                _held.RemoveFirst();
                AddToCounts(first.Value.Method, 1);
                first.Value.Admitted.SetResult();
            }

            return _held.Count < before;
        }
    }

    /// <summary>The call can't be recalled any more. It still counts until <see cref="Leave"/>.</summary>
    public void OnClosing(StreamAttempt call)
    {
        lock (_gate)
        {
            _open.Remove(call);
            _endedSinceFull = Math.Min(_endedSinceFull + 1, Limit);
        }
    }

    public void Leave(RpcMethod method)
    {
        AddToCounts(method, -1);
        drain.OnCallEnded();
        Draining?.OnStreamEnded();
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

    /// <summary>Returns whether a new call must join the held calls. Called under the lock.</summary>
    private bool MustHold(RpcMethod method)
    {
        if (_held.Count == 0 && DrainingLeavesRoom)
        {
            return false;
        }

        // Unary calls end by themselves, and RpcNet's own calls must not wait for the application's.
        return method.Kind != RpcMethodKind.Unary && !BuiltInServices.Contains(method);
    }

    /// <summary>Counts a call, as soon as the draining connections leave room for it. A call that fails here isn't counted.</summary>
    private async ValueTask CountWhenAdmittedAsync(
        RpcMethod method, CallSetup setup, CancellationToken leaveLine, CancellationToken cancellationToken)
    {
        var interrupted = Interrupted;
        LinkedListNode<(RpcMethod Method, TaskCompletionSource Admitted)> place;
        lock (_gate)
        {
            // Nothing would interrupt the wait on a connection that takes no calls. There, opening the stream fails.
            if (!MustHold(method) || !status.IsReady)
            {
                AddToCounts(method, 1);
                return;
            }

            place = _held.AddLast((method, new(TaskCreationOptions.RunContinuationsAsynchronously)));
        }

        using var lifetime = new DeadlineScope(method, setup.Deadline, cancellationToken);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lifetime.Token, interrupted, leaveLine);
        using var warning = setup.Owner.WatchWait(nameof(RpcLimits.CallsPerConnection));
        var admitted = place.Value.Admitted.Task;
        await admitted.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (admitted.IsCompleted)
            {
                return;
            }

            _held.Remove(place);
        }

        lifetime.ThrowIfEnded(mayHaveExecuted: false);
        throw status.CreateLostFault(error: null, mayHaveExecuted: false);
    }

    private void EndEntry()
    {
        lock (_gate)
        {
            _entering--;
            if (_entering == 0)
            {
                _allHaveAsked.Raise();
            }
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

    private async ValueTask<StreamAttempt> OpenStreamAsync(
        RpcMethod method, CallSetup setup, CancellationToken leaveLine, CancellationToken cancellationToken)
    {
        var interrupted = Interrupted;
        yielding.MakeRoom(Count);

        // A call that was held, or comes from a full connection, hasn't woken this one yet.
        _ = rest.Wake();
        if (!status.IsReady)
        {
            Leave(method);
            throw status.CreateLostFault(error: null, mayHaveExecuted: false);
        }

        var lifetime = new DeadlineScope(method, setup.Deadline, cancellationToken);
        Task<ITransportStream>? opening = null;
        try
        {
            lifetime.ThrowIfEnded(mayHaveExecuted: false);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(lifetime.Token, interrupted);
            using var leaving = leaveLine.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), either);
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
            Leave(method);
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
