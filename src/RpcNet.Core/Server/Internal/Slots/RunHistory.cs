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

    /// <summary>A call whose timeout is longer by this factor is probably another kind of work.</summary>
    private const int SimilarTimeout = 2;

    private readonly Queue<(MethodLoad Method, TimeSpan Timeout, TimeSpan Duration)> _runs = new();
    private (TimeSpan At, TimeSpan Age)? _lastCancelled;
    private TimeSpan _patience = CallSpan.Never;
    private bool _isBehind;

    public void Add(in RunEnd end, TimeSpan duration, TimeSpan now)
    {
        // A call that was cut off shows only that calls can take this long.
        var isTelling = end.Result != RunResult.GivenUp || duration > Estimate(end.Method, end.Call.Timeout).Longest;
        if (isTelling)
        {
            _runs.Enqueue((end.Method, end.Call.Timeout, duration));
        }

        if (_runs.Count > KeptRuns)
        {
            _runs.Dequeue();
        }

        if (end.Result == RunResult.GivenUp)
        {
            OnGivenUp(end.Call, end.CancelledAt ?? now);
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

    private Outlook Estimate(MethodLoad method, TimeSpan timeout)
    {
        long longest = 0;
        long sum = 0;
        var count = 0;
        foreach (var run in _runs)
        {
            var isSimilar = run.Method == method && run.Timeout <= timeout * SimilarTimeout;
            if (isSimilar && run.Duration < timeout)
            {
                longest = Math.Max(longest, run.Duration.Ticks);
                sum += run.Duration.Ticks;
                count++;
            }
        }

        return new Outlook(TimeSpan.FromTicks(longest), TimeSpan.FromTicks(sum / Math.Max(1, count)), _patience);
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
