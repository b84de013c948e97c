namespace RpcNet.Server.Internal;

/// <summary>How a call has ended, for overload control. Times are seconds since the call arrived.</summary>
/// <param name="Latency">When the server was done with the call.</param>
/// <param name="Crowd">The method's calls in flight when it arrived, including itself.</param>
/// <param name="Timeout">Its deadline; infinite for none.</param>
internal readonly record struct CallEnd(double Latency, int Crowd, double Timeout)
{
    /// <summary>When the caller gave up, by a deadline or in any other way; null if it waited to the end.</summary>
    public double? GaveUp { get; init; }

    /// <summary>Whether <see cref="GaveUp"/> is only concluded from how long work waits for a thread.</summary>
    public bool IsGuess { get; init; }

    /// <summary>How long the call waited for threads, outside of its handler.</summary>
    public double Queued { get; init; }

    /// <summary>Whether the caller got a result. An error says nothing about how long the work takes.</summary>
    public bool IsAnswered { get; init; }

    /// <summary>
    /// Adds what the server can't see: the request has waited for a thread before it was read, and the response will
    /// before it's sent.
    /// </summary>
    public CallEnd WithPoolDelay(double delay)
    {
        var unseen = 2 * Math.Min(delay, Latency);
        var isLate = unseen > 0 && (GaveUp ?? Latency) + unseen >= Timeout;
        return this with
        {
            Latency = Latency + unseen,
            Queued = Queued + unseen,
            GaveUp = isLate ? Timeout : GaveUp,
            IsGuess = isLate && GaveUp is null,
            IsAnswered = IsAnswered && !isLate,
        };
    }
}
