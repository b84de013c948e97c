namespace RpcNet.Client.Internal;

/// <summary>The part of <see cref="Failover"/> that decides how a call waits for a server whose memory budget is full.</summary>
internal sealed class MemoryWait(CallTraits call)
{
    /// <summary>Each attempt sends up to 64 KiB in vain. So a call pauses for at least this share of its wait.</summary>
    private const double PauseShare = 0.2;

    /// <summary>The memory may be held by calls that the caller only reads after this one. HttpClient waits as long.</summary>
    private static readonly TimeSpan LongestWithoutDeadline = TimeSpan.FromSeconds(100);

    /// <summary>Handlers that fill their own budget may be waiting for each other.</summary>
    private static readonly TimeSpan LongestInFullServer = TimeSpan.FromSeconds(2);

    private TimeSpan? _since;

    /// <summary>Returns the pause before the next attempt, or null if the call fails with its refusal.</summary>
    /// <param name="shortest">The pause for any busy server.</param>
    public TimeSpan? FindPause(TimeSpan shortest, CallTime now)
    {
        _since ??= now.Time;
        var waited = now.Time - _since.Value;
        if (waited >= LongestInFullServer && call.IsOwnServerFull?.Invoke() == true)
        {
            return null;
        }

        // An attempt that ended at the deadline couldn't tell the caller that the call hasn't run.
        var longest = (now.Remaining ?? LongestWithoutDeadline - waited) / 2;
        if (longest < shortest)
        {
            return null;
        }

        return TimeSpan.FromTicks(Math.Clamp((waited * PauseShare).Ticks, shortest.Ticks, longest.Ticks));
    }
}
