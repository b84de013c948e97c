using RpcNet.Serialization;

namespace RpcNet.Server.Internal;

/// <summary>A call through the <see cref="LocalDoor"/>. Its deadline is that of the contract.</summary>
internal abstract class LocalCall : IncomingCall
{
    // It has no timer and no link, so it needn't be disposed, and a late cancellation is harmless.
    private readonly CancellationTokenSource _cancellation = new();
    private readonly CancellationToken _callerLeft;
    private Dispatcher _dispatcher = null!;
    private CancellationTokenRegistration _onCallerLeft;
    private CancellationTokenRegistration _onDrainTimedOut;
    private ITimer? _timer;
    private long _started;
    private volatile bool _isLate;

    protected LocalCall(ServerMethod method, RpcMetadata? metadata, CancellationToken callerLeft) =>
        (Method, Metadata, Serializer, _callerLeft) = (method, metadata, MessagePackRpcSerializer.Default, callerLeft);

    public sealed override CancellationToken CancellationToken => _cancellation.Token;

    public sealed override TimeSpan? RemainingTime => _timer is not null && Method?.Descriptor.Timeout is { } timeout
        ? TimeSpan.FromTicks(Math.Max(0, (timeout - _dispatcher.Time.GetElapsedTime(_started)).Ticks))
        : null;

    public sealed override bool IsLate => _isLate;

    public sealed override bool IsForwarded => true;

    public void Begin(Dispatcher dispatcher, CancellationToken drainTimedOut)
    {
        _dispatcher = dispatcher;
        _onCallerLeft = _callerLeft.UnsafeRegister(static call => ((LocalCall)call!).RequestCancel(), this);
        _onDrainTimedOut = drainTimedOut.UnsafeRegister(static call => ((LocalCall)call!).RequestCancel(), this);
        if (Method.Descriptor.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan)
        {
            _started = dispatcher.Time.GetTimestamp();
            _timer = dispatcher.Time.CreateTimer(static call => ((LocalCall)call!).OnDeadline(), this, Deadlines.Bound(timeout), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Takes the context's response, without waiting for the caller.</summary>
    public abstract void WriteResponse();

    public virtual void End()
    {
        _onCallerLeft.Dispose();
        _onDrainTimedOut.Dispose();
        _timer?.Dispose();
        Reset();
    }

    public sealed override void RequestCancel() => ThreadPool.UnsafeQueueUserWorkItem(static call => call.Cancel(), this, preferLocal: false);

    /// <summary>Cancels the handler's token, and logs what its callbacks throw.</summary>
    protected void Cancel()
    {
        try
        {
            _cancellation.Cancel();
        }
        catch (AggregateException e)
        {
            Dispatcher.LogCancellationFailed(_dispatcher.Logger, e);
        }
    }

    private void OnDeadline()
    {
        _isLate = true;
        Cancel();
    }
}
