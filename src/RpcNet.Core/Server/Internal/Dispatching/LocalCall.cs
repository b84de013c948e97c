using System.Diagnostics;
using RpcNet.Memory;
using RpcNet.Serialization;

namespace RpcNet.Server.Internal;

/// <summary>A call through the <see cref="LocalDoor"/>. Its deadline is that of the contract.</summary>
internal abstract class LocalCall : IncomingCall
{
    // It has no timer and no link, so it needn't be disposed, and a late cancellation is harmless.
    private readonly CancellationTokenSource _cancellation = new();
    private readonly CancellationToken _callerLeft;
    private Dispatcher _dispatcher = null!;
    private ServerGate _server = null!;
    private MemoryGate _memory = null!;
    private CancellationTokenRegistration _onCallerLeft;
    private CancellationTokenRegistration _onDrainTimedOut;
    private bool _isAdmitted;

    protected LocalCall(ServerMethod method, RpcMetadata? metadata, CancellationToken callerLeft) =>
        (Method, Metadata, Serializer, _callerLeft) = (method, metadata, MessagePackRpcSerializer.Default, callerLeft);

    public sealed override CancellationToken CancellationToken => _cancellation.Token;

    public sealed override bool HasCallerLeft => _callerLeft.IsCancellationRequested || _cancellation.IsCancellationRequested;

    public sealed override bool IsForwarded => true;

    /// <summary>Starts the call, or returns why there's no room for it. Only a call that has started needs <see cref="End"/>.</summary>
    public RpcFaultException? TryBegin(Dispatcher dispatcher, ServerGate server, MemoryGate memory, CancellationToken drainTimedOut)
    {
        _dispatcher = dispatcher;
        _server = server;
        _memory = memory;
        OuterActivity = Activity.Current;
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
        if ((_memory.FindRefusal(Memory) ?? TryEnter()) is { } refusal)
        {
            throw refusal.Restate(refusal.Message, mayHaveExecuted: false);
        }
    }

    public virtual void End()
    {
        _onCallerLeft.Dispose();
        _onDrainTimedOut.Dispose();
        Leave();
        Reset();
    }

    /// <inheritdoc cref="IncomingCall.ReceiveRequestAsync"/>
    protected abstract ValueTask ReceiveBodyAsync();

    protected sealed override void Cancel()
    {
        NoteCancellation(_dispatcher.Time);
        _dispatcher.Cancel(_cancellation);
    }

    private RpcFaultException? TryEnter()
    {
        // Setting the timer can fail, so the call takes its place afterwards.
        NoteArrival(_dispatcher.Time);
        if (Method.Descriptor.Timeout is { } timeout && timeout != Timeout.InfiniteTimeSpan)
        {
            Deadline = Deadline.HasPassed ? Deadline : CallDeadline.After(timeout, _dispatcher.Time);
            WatchDeadline();
        }

        if (_server.TryEnter(Method) is { } refusal)
        {
            Leave();
            return refusal;
        }

        _isAdmitted = true;
        return null;
    }

    private void Leave()
    {
        StopWatchingDeadline();
        Deadline = Deadline.HasPassed ? Deadline : default;
        if (_isAdmitted)
        {
            _isAdmitted = false;
            _server.Leave(Method);
        }
    }
}
