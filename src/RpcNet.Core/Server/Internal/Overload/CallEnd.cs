namespace RpcNet.Server.Internal;

internal enum CallOutcome
{
    /// <summary>The caller got the handler's result or error.</summary>
    Answered,

    /// <summary>The caller left, by a deadline, a cancellation or a closed connection.</summary>
    GivenUp,

    /// <summary>The caller left, but the handler still finished its work.</summary>
    FinishedLate,

    /// <summary>The call didn't run, so it says nothing about the method.</summary>
    Refused,
}

/// <summary>How a call has ended, for overload control.</summary>
/// <param name="Waited">The time from its arrival until it was answered or given up.</param>
/// <param name="Timeout">The time from its arrival until its deadline.</param>
/// <param name="AnswersBefore"><see cref="MethodLoad.Answers"/> at its arrival.</param>
internal readonly record struct CallEnd(CallOutcome Outcome, TimeSpan Waited, TimeSpan Timeout, long AnswersBefore)
{
    /// <summary>A call needs a thread to be read, and another to be answered.</summary>
    private const int UnseenThreadWaits = 2;

    /// <summary>How long work was waiting for the thread pool when the call ended.</summary>
    public TimeSpan PoolDelay { get; init; }

    /// <summary>Adds the waits for threads that the server can't see. A delay that exceeds the latency is out of date.</summary>
    public TimeSpan AddThreadWaits(TimeSpan latency) =>
        latency + (UnseenThreadWaits * TimeSpan.FromTicks(Math.Min(PoolDelay.Ticks, latency.Ticks)));

    /// <summary>Returns the end as the caller sees it: an answer can miss the deadline while it waits for a thread.</summary>
    public CallEnd AtCaller()
    {
        var waited = AddThreadWaits(Waited);
        if (Outcome == CallOutcome.Answered && waited >= Timeout)
        {
            return this with { Outcome = CallOutcome.FinishedLate, Waited = Timeout };
        }

        return this;
    }
}
