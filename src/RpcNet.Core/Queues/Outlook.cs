namespace RpcNet.Queues;

/// <summary>What a queue that doesn't keep up expects of a call.</summary>
/// <param name="Longest">The longest time for which a similar call has lately held a slot.</param>
/// <param name="Mean">A moving average of those times.</param>
/// <param name="Patience">The age at which callers cancel; <see cref="CallSpan.Never"/> if they don't.</param>
internal readonly record struct Outlook(TimeSpan Longest, TimeSpan Mean, TimeSpan Patience)
{
    /// <summary>The share of a timeout that is left to the network and to late timers.</summary>
    public const double Margin = 0.1;

    /// <summary>
    /// A call can always wait for this share of its expected spare time. Otherwise one slow call would make all new
    /// calls late.
    /// </summary>
    private const double LeastWait = 0.25;

    /// <summary>Whether a call has waited so long that its caller may give up before it's finished.</summary>
    public bool IsLate(CallSpan call, TimeSpan now)
    {
        var age = now - call.Start;
        var limit = call.Timeout;

        // A call that is older than the others' patience evidently has more.
        if (Patience < limit && age <= Patience * (1 + Margin))
        {
            limit = Patience;
        }

        return age + Longest > limit * (1 - Margin) && age > (limit - Mean) * LeastWait;
    }
}
