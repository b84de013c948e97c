namespace RpcNet.Balancing;

/// <summary>Owns what this process's calls have shown about one server as a whole, whatever their method.</summary>
/// <remarks>Any thread may use it, without a lock. Of two calls that end together, either may count as the last.</remarks>
internal sealed class CallHistory
{
    private int _unansweredCalls;

    /// <summary>Whether the server has ever answered a call of this process.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>Whether the last call couldn't reach the server, or lost its connection.</summary>
    public bool IsUnreachable { get; private set; }

    /// <summary>The consecutive calls, of any method, that got no answer or that the application has reported as failed.</summary>
    public int UnansweredCalls => Volatile.Read(ref _unansweredCalls);

    /// <summary>The timestamp of the last call that was <see cref="CallOutcome.Answered"/>.</summary>
    public long? AnsweredAt { get; private set; }

    /// <summary>The timestamp of the last call for which the server was <see cref="CallOutcome.Busy"/>.</summary>
    public long? BusyAt { get; private set; }

    /// <summary>The timestamp of the last call that missed its deadline at the server.</summary>
    public long? LateAt { get; private set; }

    public void Record(CallOutcome outcome, long now)
    {
        IsUnreachable = outcome is CallOutcome.Unreachable or CallOutcome.Lost;
        if (IsUnreachable || outcome == CallOutcome.Failed)
        {
            Interlocked.Increment(ref _unansweredCalls);
            return;
        }

        if (outcome == CallOutcome.Answered)
        {
            AnsweredAt = now;
        }
        else if (outcome == CallOutcome.Busy)
        {
            BusyAt = now;
        }

        HasAnswered = true;
        ClearUnansweredCalls();
    }

    public void RecordLateCall(long now) => LateAt = now;

    public void ClearUnansweredCalls() => Volatile.Write(ref _unansweredCalls, 0);
}
