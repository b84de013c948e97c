using RpcNet.Queues;

namespace RpcNet.Server.Internal;

internal enum RunResult { Answered, Failed, GivenUp }

/// <summary>How a call has ended that had a slot.</summary>
/// <param name="CancelledAt">Null unless the caller has cancelled. The handler may have gone on after that.</param>
internal readonly record struct RunEnd(MethodLoad Method, CallSpan Call, RunResult Result, TimeSpan? CancelledAt = null);

/// <summary>
/// Knows whether a queue keeps up, and how long its calls take. The queue is behind from when a call times out in a
/// slot until a slot is left idle.
/// </summary>
internal sealed class RunHistory
{
    /// <summary>About 3 % of the calls take longer than the longest of this many.</summary>
    private const int KeptRuns = 32;

    /// <summary>The mean is a moving average with the weight that TCP gives to a round trip (RFC 6298).</summary>
    private const int RunsInMean = 8;

    /// <summary>A call whose timeout is longer by this factor is probably another kind of work.</summary>
    private const int SimilarTimeout = 2;

    private readonly Queue<(MethodLoad Method, TimeSpan Timeout, TimeSpan Duration)> _runs = new();
    private (TimeSpan At, TimeSpan Age)? _lastCancelled;
    private TimeSpan _patience = CallSpan.Never;
    private bool _isBehind;

    public void Add(in RunEnd end, TimeSpan duration, TimeSpan now)
    {
        if (end.Result == RunResult.GivenUp)
        {
            OnGivenUp(end.Call, end.CancelledAt ?? now);
            duration = GuessWholeDuration(end, duration);
        }

        _runs.Enqueue((end.Method, end.Call.Timeout, duration));
        if (_runs.Count > KeptRuns)
        {
            _runs.Dequeue();
        }
    }

    public void OnIdle()
    {
        _isBehind = false;
        _patience = CallSpan.Never;
        _lastCancelled = null;
    }

    /// <summary>Returns null while the queue keeps up.</summary>
    public Outlook? FindOutlook(SlotClaim claim) => _isBehind ? Estimate(claim.Load, claim.Freshest.Timeout) : null;

    /// <summary>
    /// A call that was cut off would have taken longer. Doubling, as in a backoff, finds the new length in a few rounds.
    /// </summary>
    private TimeSpan GuessWholeDuration(in RunEnd end, TimeSpan duration)
    {
        var doubled = Math.Min(2 * duration.Ticks, (duration + end.Call.Timeout).Ticks / 2);
        return TimeSpan.FromTicks(Math.Max(doubled, Estimate(end.Method, end.Call.Timeout).Mean.Ticks));
    }

    private Outlook Estimate(MethodLoad method, TimeSpan timeout)
    {
        long longest = 0;
        long mean = 0;
        var count = 0;
        foreach (var run in _runs)
        {
            var isSimilar = run.Method == method && run.Timeout <= timeout * SimilarTimeout;
            if (isSimilar && run.Duration < timeout)
            {
                longest = Math.Max(longest, run.Duration.Ticks);
                count++;
                mean += (run.Duration.Ticks - mean) / Math.Min(count, RunsInMean);
            }
        }

        return new Outlook(TimeSpan.FromTicks(longest), TimeSpan.FromTicks(mean), _patience);
    }

    private void OnGivenUp(CallSpan call, TimeSpan now)
    {
        var age = now - call.Start;
        if (age >= call.Timeout * (1 - Outlook.Margin))
        {
            _isBehind = true;
            return;
        }

        // Calls that are cancelled at different times but at the same age have a timeout that the server wasn't told.
        if (_lastCancelled is { } last)
        {
            var difference = (age - last.Age).Duration();
            if (difference < age * Outlook.Margin && difference < (now - last.At) / 2)
            {
                _isBehind = true;
                _patience = age;
            }
        }

        _lastCancelled = (now, age);
    }
}
