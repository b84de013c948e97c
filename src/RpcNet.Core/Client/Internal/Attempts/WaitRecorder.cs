using RpcNet.Diagnostics;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>
/// Finds the waits of a measured call in the steps of its <see cref="AttemptLoop"/>. A wait lasts until the call is sent
/// to run, however many servers it asks or loses meanwhile.
/// </summary>
/// <remarks>The two runs of a hedged call share it, so that the call counts once.</remarks>
internal sealed class WaitRecorder(ClientCall call)
{
    private readonly Lock _gate = new();
    private CallWait? _wait;
    private int _runs;

    public void OnRunStarted() => Interlocked.Increment(ref _runs);

    public void OnStep(in Step step)
    {
        var waitsForServer = step.IsOutage && call.Options is { WaitForReady: true };
        if (waitsForServer || step.Kind is StepKind.WaitForSlot or StepKind.WaitInLine)
        {
            lock (_gate)
            {
                _wait ??= call.Channel.Telemetry.StartWait(call.Method);
            }
        }
    }

    public void OnSending(SlotRequest? request)
    {
        lock (_gate)
        {
            if (request is { Mode: SlotMode.Run, Ticket: < SlotTickets.None })
            {
                End(CallWait.Admitted);
            }
            else if (request is not { OnlyAsks: true })
            {
                // Without an offer, only the answer tells whether the call has run.
                _wait?.Pause();
            }
        }
    }

    public void OnFault(RpcFaultException fault)
    {
        lock (_gate)
        {
            if (fault.MayHaveExecuted && _wait is { IsPaused: true })
            {
                End(CallWait.Admitted);
            }

            _wait?.Resume();
        }
    }

    /// <param name="hasFailed">Whether <see cref="Failover"/> has ended the run, and not the caller or an answer.</param>
    public void OnRunEnded(bool hasFailed)
    {
        lock (_gate)
        {
            if (Interlocked.Decrement(ref _runs) == 0 && _wait is not null)
            {
                End(FindOutcome(_wait, hasFailed));
            }
        }
    }

    private string FindOutcome(CallWait wait, bool hasFailed)
    {
        if (wait.IsPaused)
        {
            return CallWait.Admitted;
        }

        if (call.Deadline.HasPassed)
        {
            return CallWait.DeadlineExceeded;
        }

        return hasFailed ? CallWait.Refused : CallWait.Cancelled;
    }

    private void End(string outcome)
    {
        _wait?.End(outcome);
        _wait = null;
    }
}
