using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>
/// Owns the calls on a connection's lanes, from their request to whatever ends them: a frame, their caller, their deadline, a recall or the
/// end of the connection. Any thread may use it. The one that takes a call from the <see cref="CallTable"/> or from
/// <see cref="LargeResponses"/> completes it.
/// </summary>
internal sealed class LaneCalls : IDisposable
{
    private readonly CallTable _table;
    private readonly LaneRoom _room;
    private readonly LargeResponses _large;
    private readonly ConnectionStatus _status;
    private readonly DrainWatch _drain;
    private readonly LateFrameCounter _lateFrames;
    private readonly StallMonitor _stalls;
    private readonly DeadlineMonitor _deadlines;

    public LaneCalls(
        CallTable table, LaneRoom room, LargeResponses large,
        ConnectionStatus status, DrainWatch drain, LateFrameCounter lateFrames, StallMonitor stalls)
    {
        _table = table;
        _room = room;
        _large = large;
        _status = status;
        _drain = drain;
        _lateFrames = lateFrames;
        _stalls = stalls;
        _deadlines = new DeadlineMonitor(stalls, Expire);
    }

    /// <summary>Runs the completions of calls and their continuations.</summary>
    public DispatchQueue Dispatch { get; } = new();

    /// <summary>The clock of the calls' deadlines.</summary>
    public TimeProvider Time => _stalls.Time;

    /// <summary>Puts a call into a rented slot, and queues its request. If the lane doesn't take the request, the call fails.</summary>
    public void Send(
        LaneAttempt call, int slot, in CallSetup setup, FrameFlags flags, uint methodId, ReadOnlySpan<byte> extension, ReadOnlySpan<byte> payload)
    {
        _table.Activate(slot, call, call.Deadline);
        var header = FrameHeader.Create(FrameType.Request, flags, extension.Length, payload.Length, call.CallId, methodId);
        var ticket = FrameTicket.None;
        try
        {
            var appended = call.Lane.Writer.Append(header, extension, payload, inline: _table.Used <= 2, out ticket);
            call.Ticket = ticket;
            if (!appended || _status.Failure is not null)
            {
                FailStarted(call);
            }

            _deadlines.Arm(call.Deadline);
            call.RegisterCancellation();
        }
        catch (OutOfMemoryException e) when (ticket == FrameTicket.None)
        {
            FailUnsent(call, e);
        }
        catch (OutOfMemoryException e)
        {
            call.Ticket = ticket;
            FailQueued(call, e);
        }
    }

    /// <summary>Handles a frame from one of the server's lanes. The engine's thread may call it.</summary>
    public void OnFrame(in Frame frame, long receivedAt)
    {
        var callId = frame.Header.CallId;
        switch (frame.Header.Type)
        {
            case FrameType.Response:
            case FrameType.Fault:
                var call = _table.TryTake(callId);
                _room.Release(callId);
                if (call is null)
                {
                    _lateFrames.Add();
                }
                else
                {
                    call.CompleteWith(frame, receivedAt);
                }

                break;
            case FrameType.Headers:
                // A call that has ended in the meantime may already be another one.
                if (_table.Peek(callId)?.Received?.OnEarly is { } onEarly && _table.IsActive(callId))
                {
                    onEarly(FrameExtension.Read(frame.Extension).Metadata ?? RpcMetadata.Empty);
                }

                break;
            case FrameType.ResponseOnStream:
                _large.OnAnnounced(callId);
                _room.Release(callId);
                break;
        }
    }

    /// <summary>Ends a call that its caller has cancelled, unless another party has taken it.</summary>
    public void Cancel(LaneAttempt call, CancellationToken cancellationToken)
    {
        if (TryTake(call))
        {
            Withdraw(call, CancelReason.Cancelled);
            call.CompleteWith(new OperationCanceledException(cancellationToken));
        }
    }

    /// <summary>Ends the calls that a filter chooses with Unavailable, and cancels them at the server.</summary>
    public void Recall(Func<ICallOwner, bool> filter, string message)
    {
        var calls = _table.Take(IsChosen);
        calls.AddRange(_large.Take(IsChosen));
        foreach (var call in calls)
        {
            call.CompleteWith(_status.CreateFault(message, mayHaveExecuted: !Withdraw(call, CancelReason.Cancelled)));
        }

        bool IsChosen(LaneAttempt call) => call.Owner is { } owner && filter(owner);
    }

    /// <summary>Fails every call. The lanes must have stopped sending.</summary>
    public void FailAll(RpcFaultException failure)
    {
        _table.TakeAll(call => CompleteFailed(call, failure));
        _large.TakeAll().ForEach(call => CompleteFailed(call, failure));
    }

    public void Dispose() => _deadlines.Dispose();

    private void CompleteFailed(LaneAttempt call, RpcFaultException failure) =>
        call.CompleteWith(_status.CreateFault(failure.Message, !call.Lane.Writer.IsUnsent(call.Ticket), failure.InnerException));

    /// <summary>The connection failed while this call was starting. The party that takes the call completes it.</summary>
    private void FailStarted(LaneAttempt call)
    {
        if (_table.TryTake(call.CallId) is not null)
        {
            CompleteFailed(call, _status.Failure ?? Faults.Unavailable(_status.DescribeLoss(error: null), mayHaveExecuted: true));
        }
    }

    /// <summary>No terminal frame will come for the call, so its slot is freed even if another party has taken it.</summary>
    private void FailUnsent(LaneAttempt call, OutOfMemoryException cause)
    {
        var taken = _table.TryTake(call.CallId);
        _room.Release(call.CallId);
        taken?.CompleteWith(Faults.RequestFailure(call.Method, cause));
    }

    /// <summary>The request may have left already, so the fault must not say that the call didn't run.</summary>
    private void FailQueued(LaneAttempt call, OutOfMemoryException cause)
    {
        if (TryTake(call))
        {
            Withdraw(call, CancelReason.Cancelled);
            call.CompleteWith(cause);
        }
    }

    private bool TryTake(LaneAttempt call) => _table.TryTake(call.CallId, call.Generation) || _large.TryTake(call);

    /// <summary>Withdraws a request: removes it if it's unsent, otherwise cancels it at the server.</summary>
    /// <returns>Whether the request was removed before it was sent.</returns>
    private bool Withdraw(LaneAttempt call, uint reason)
    {
        if (call.Lane.Writer.TryWithdraw(call.Ticket))
        {
            _room.Release(call.CallId);
            return true;
        }

        call.Lane.Writer.AppendUrgent(FrameHeader.Create(FrameType.Cancel, FrameFlags.None, 0, 0, call.CallId, reason));
        return false;
    }

    private long Expire(long now)
    {
        var next = _table.TakeDue(now, call =>
        {
            var unsent = Withdraw(call, CancelReason.DeadlineExceeded);
            call.CompleteWith(Faults.DeadlineExceeded(call.Method, mayHaveExecuted: !unsent));
        });
        next = Math.Min(next, _large.Expire(now));

        // This includes the calls that were answered in time, but have had no thread since.
        Dispatch.Hurry(_stalls);
        _drain.OnCallEnded();
        return next;
    }
}
