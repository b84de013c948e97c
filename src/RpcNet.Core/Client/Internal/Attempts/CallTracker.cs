using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Queues;
using RpcNet.Statistics;

namespace RpcNet.Client.Internal;

/// <summary>
/// Reports whether a call waits or runs, which it learns from the steps of the <see cref="AttemptLoop"/>. It owns the
/// call's count in a member's <see cref="OpenCalls"/>, and the <see cref="CallWait"/> of a measured call. That wait
/// lasts until the call is sent to run, however many servers it asks or loses meanwhile.
/// </summary>
/// <remarks>
/// The two runs of a hedged call use it concurrently, so that the call counts once. It locks itself, which saves each
/// stream an object. <see cref="Begin"/> comes before all runs, and <see cref="End"/> after them. It must not hold its
/// call, which a <see cref="StreamGuard"/> would keep alive until it's finalized.
/// </remarks>
internal sealed class CallTracker
{
    private OpenCalls.Row? _row;
    private long _startedAt;
    private bool _isWaiting;
    private CallWait? _wait;
    private int _measuredRuns;

    /// <summary>Only a run may ask. A call that isn't measured takes no lock.</summary>
    private bool IsMeasured => _measuredRuns > 0;

    /// <param name="row">Null outside of a cluster's members.</param>
    /// <param name="startedAt">The timestamp of the call's start.</param>
    public void Begin(OpenCalls.Row? row, long startedAt)
    {
        _row = row;
        _startedAt = startedAt;
        row?.AddOpen(1);
    }

    /// <summary>Counts the call's outcome. Later calls do nothing, until a pooled call begins again.</summary>
    /// <param name="error">What the caller gets; null if the call succeeded.</param>
    public void End(Exception? error)
    {
        if (_row is { } row)
        {
            var status = RpcTelemetry.StatusOf(error);
            if (status.NeedsAction())
            {
                // An application's own message can hold its users' data, which watchers may not read.
                row.Reason = Faults.HasOwnMessage(error) ? error!.Message : null;
            }

            row.Ended.Add(RpcTelemetry.IsRefusal(error) ? null : _startedAt, status, hasCallerLeft: error is OperationCanceledException);
        }

        Close();
    }

    /// <summary>Returns null if the call isn't counted.</summary>
    public StreamGuard? CreateGuard() => _row is null ? null : new StreamGuard(this);

    private void Close()
    {
        _row?.AddOpen(-1);
        _row = null;
        _wait = null;
        _measuredRuns = 0;
    }

    public void OnRunStarted(bool isMeasured)
    {
        if (isMeasured)
        {
            Interlocked.Increment(ref _measuredRuns);
        }
    }

    public void OnStep(ClientCall call, in Step step)
    {
        var runs = step is { Kind: StepKind.Send or StepKind.SendIfConnected, Slot: null or { OnlyAsks: false } };
        SetWaiting(!runs);

        var waitsForServer = step.IsOutage && call.Options is { WaitForReady: true };
        var startsWait = waitsForServer || step.Kind is StepKind.WaitForSlot or StepKind.WaitInLine;
        if (IsMeasured && startsWait)
        {
            lock (this)
            {
                _wait ??= call.Channel.Telemetry.StartWait(call.Method);
            }
        }
    }

    public void OnSending(SlotRequest? request)
    {
        if (!IsMeasured)
        {
            return;
        }

        lock (this)
        {
            if (request is { Mode: SlotMode.Run, Ticket: < SlotTickets.None })
            {
                EndWait(CallWait.Admitted);
            }
            else if (request is not { OnlyAsks: true })
            {
                // Without an offer, only the answer tells whether the call has run.
                _wait?.Pause();
            }
        }
    }

    /// <summary>Follows a fault or a ticket.</summary>
    public void OnUnanswered(bool mayHaveExecuted)
    {
        if (!IsMeasured)
        {
            return;
        }

        lock (this)
        {
            if (mayHaveExecuted && _wait is { IsPaused: true })
            {
                EndWait(CallWait.Admitted);
            }

            _wait?.Resume();
        }
    }

    /// <summary>Called after a run's last step, before the run gives back what it holds.</summary>
    public void OnRunEnding() => SetWaiting(false);

    /// <param name="hasFailed">Whether <see cref="Failover"/> has ended the run, and not the caller or an answer.</param>
    public void OnRunEnded(bool hasFailed, CallDeadline deadline)
    {
        if (!IsMeasured)
        {
            return;
        }

        lock (this)
        {
            var runsLeft = Interlocked.Decrement(ref _measuredRuns);
            if (runsLeft == 0 && _wait is not null)
            {
                EndWait(FindOutcome(_wait, hasFailed, deadline));
            }
        }
    }

    private static string FindOutcome(CallWait wait, bool hasFailed, CallDeadline deadline)
    {
        if (wait.IsPaused)
        {
            return CallWait.Admitted;
        }

        if (deadline.HasPassed)
        {
            return CallWait.DeadlineExceeded;
        }

        return hasFailed ? CallWait.Refused : CallWait.Cancelled;
    }

    private void SetWaiting(bool isWaiting)
    {
        var wasWaiting = Interlocked.Exchange(ref _isWaiting, isWaiting);
        if (wasWaiting != isWaiting)
        {
            _row?.AddWaiting(isWaiting ? 1 : -1);
        }
    }

    private void EndWait(string outcome)
    {
        _wait?.End(outcome);
        _wait = null;
    }

    /// <summary>Ends the count of a response stream, even if its caller drops it without disposing it.</summary>
    internal sealed class StreamGuard(CallTracker tracker) : IDisposable
    {
        ~StreamGuard() => tracker.Close();

        public void Dispose()
        {
            tracker.End(error: null);
            GC.SuppressFinalize(this);
        }
    }
}
