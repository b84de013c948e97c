using System.Threading.Tasks.Sources;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// One direction of a stream. This base owns the one read or write that can be pending, and is what its caller awaits, so
/// that waiting allocates nothing. The connection's lock guards it, unless a member says otherwise.
/// </summary>
internal abstract class TcpStreamSide<T>(StreamControl control) : IValueTaskSource<T>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<T> _core;
    private CancellationTokenRegistration _registration;
    private CancellationToken _token;

    public long Id => control.Id;

    protected StreamControl Control => control;

    protected StreamContext Context => control.Context;

    /// <summary>Whether a caller waits, and nothing has ended its operation.</summary>
    protected bool IsPending { get; private set; }

    public T GetResult(short token) => _core.GetResult(token);

    void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    /// <summary>Starts an operation and returns the version for its <see cref="ValueTask{T}"/>.</summary>
    protected short StartPending(CancellationToken cancellationToken)
    {
        _core.Reset();
        IsPending = true;
        _token = cancellationToken;
        _registration = cancellationToken.UnsafeRegister(static (side, token) => ((TcpStreamSide<T>)side!).Cancel(token), this);
        return _core.Version;
    }

    /// <summary>Ends the operation. The result follows with <see cref="Resume"/>.</summary>
    protected void EndPending()
    {
        IsPending = false;
        _registration.Unregister();
        _registration = default;
        _token = default;
    }

    /// <summary>Continues the caller. To continue it inline, on the calling thread, the lock must not be held.</summary>
    protected void Resume(T result, bool inline)
    {
        if (!inline && Context.Sender.Scheduler is { } schedule)
        {
            ResumeLater(result, schedule);
            return;
        }

        _core.RunContinuationsAsynchronously = !inline;
        _core.SetResult(result);
    }

    protected void CompletePending(T result)
    {
        EndPending();
        Resume(result, inline: false);
    }

    protected void FailPending(Exception exception)
    {
        // SetException allocates both before and after it completes the operation. If it fails, this method is called again.
        if (_core.GetStatus(_core.Version) == ValueTaskSourceStatus.Pending)
        {
            _core.RunContinuationsAsynchronously = true;
            _core.SetException(exception);
        }

        EndPending();
    }

    /// <summary>The pending operation's token was cancelled. This method must fail the operation.</summary>
    protected abstract void OnCancelled(CancellationToken token);

    protected TransportException Disposed(string what) =>
        new(TransportError.Disposed, $"{what} of stream {Id} was aborted, finished or disposed by this side.");

    protected TransportException Aborted(long code) =>
        new(TransportError.StreamAborted, $"The peer aborted stream {Id} with code {code}.", code);

    private void ResumeLater(T result, Action<Action> schedule) => schedule(() => Resume(result, inline: true));

    private void Cancel(CancellationToken token)
    {
        lock (control.Context.Gate)
        {
            // The token's operation may have ended in the meantime.
            if (IsPending && _token == token)
            {
                OnCancelled(token);
            }
        }
    }
}
