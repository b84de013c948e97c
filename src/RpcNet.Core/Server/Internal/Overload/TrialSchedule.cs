namespace RpcNet.Server.Internal;

/// <summary>Says when a method's next trial may begin.</summary>
internal sealed class TrialSchedule(OverloadRules rules)
{
    /// <summary>The pauses after trials in vain are 6, 36 and 216 patiences. A trial costs the calls of about one.</summary>
    private const int BackoffFactor = 6;
    private const int LongestBackoff = BackoffFactor * BackoffFactor * BackoffFactor;

    private TimeSpan _nextAt = TimeSpan.MinValue;
    private int _backoff = 1;

    public bool Allows(TimeSpan now) => now >= _nextAt || !rules.HasFlag(OverloadRules.Backoff);

    public void OnHelped() => _backoff = 1;

    public void OnFailed(TimeSpan patience, TimeSpan now)
    {
        // Trials of long ago say nothing about this collapse.
        if (now - (patience * LongestBackoff) > _nextAt)
        {
            _backoff = 1;
        }

        _backoff = Math.Min(_backoff * BackoffFactor, LongestBackoff);
        var pause = patience * _backoff;
        _nextAt = now + pause;
        if (rules.HasFlag(OverloadRules.RoundTimes))
        {
            // If methods or servers share a resource, a limit helps only while they all have one.
            var period = Math.Pow(2, Math.Round(Math.Log2(pause.TotalSeconds)));
            _nextAt = TimeSpan.FromSeconds(Math.Ceiling(_nextAt.TotalSeconds / period) * period);
        }
    }
}
