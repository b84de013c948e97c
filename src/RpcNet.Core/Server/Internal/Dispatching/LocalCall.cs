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
    private bool _isAdmitted;

    protected LocalCall(ServerMethod method, RpcMetadata? metadata, CancellationToken callerLeft) =>
        (Method, Metadata, Serializer, _callerLeft) = (method, metadata, MessagePackRpcSerializer.Default, callerLeft);

    public sealed override CancellationToken CancellationToken => _cancellation.Token;

    public sealed override TimeSpan? RemainingTime => _timer is not null && Method?.Descriptor.Timeout is { } timeout
        ? TimeSpan.FromTicks(Math.Max(0, (timeout - _dispatcher.Time.GetElapsedTime(_started)).Ticks))
        : null;

    public sealed override bool IsLate => _isLate;

    public sealed override bool IsForwarded => true;

    /// <summary>Starts the call, or returns why there's no room for it. Only a call that has started needs <see cref="End"/>.</summary>
    public RpcFaultException? TryBegin(Dispatcher dispatcher, CancellationToken drainTimedOut)
    {
        _dispatcher = dispatcher;
        if (TryEnter() is { } refusal)
        {
            return refusal;
        }

        _onCallerLeft = _callerLeft.UnsafeRegister(static call => ((LocalCall)call!).RequestCancel(), this);
        _onDrainTimedOut = drainTimedOut.UnsafeRegister(static call => ((LocalCall)call!).RequestCancel(), this);
        return null;
    }

    /// <remarks>
    /// While its body arrives, a call has no deadline and doesn't count. Otherwise slow senders could take all of the server's calls.
    /// </remarks>
    public sealed override async ValueTask ReceiveRequestAsync()
    {
        var receiving = ReceiveBodyAsync();
        if (receiving.IsCompleted)
        {
            await receiving.ConfigureAwait(false);
            return;
        }

        Leave();
        await receiving.ConfigureAwait(false);
        if (TryEnter() is { } refusal)
        {
            throw refusal.Restate(refusal.Message, mayHaveExecuted: false);
        }
    }

    /// <summary>Takes the context's response, without waiting for the caller.</summary>
    public abstract void WriteResponse();

    public virtual void End()
    {
        _onCallerLeft.Dispose();
        _onDrainTimedOut.Dispose();
        Leave();
        Reset();
    }

    public sealed override void RequestCancel() => ThreadPool.UnsafeQueueUserWorkItem(static call => call.Cancel(), this, preferLocal: false);

    /// <inheritdoc cref="IncomingCall.ReceiveRequestAsync"/>
    protected abstract ValueTask ReceiveBodyAsync();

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

    private RpcFaultException? TryEnter()
    {
        var refusal = _dispatcher.Admission.TryEnter(Method);
        _isAdmitted = refusal is null;
        if (_isAdmitted && Method.Descriptor.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan)
        {
            _started = _dispatcher.Time.GetTimestamp();
            _timer = _dispatcher.Time.CreateTimer(
                static call => ((LocalCall)call!).OnDeadline(), this, Deadlines.Bound(timeout), Timeout.InfiniteTimeSpan);
        }

        return refusal;
    }

    private void Leave()
    {
        _timer?.Dispose();
        if (_isAdmitted)
        {
            _isAdmitted = false;
            _dispatcher.Admission.Leave(Method);
        }
    }

    private void OnDeadline()
    {
        _isLate = true;
        Cancel();
    }
}
