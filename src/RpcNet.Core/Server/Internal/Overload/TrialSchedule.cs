namespace RpcNet.Server.Internal;

/// <summary>Says when a method's next trial may begin.</summary>
internal sealed class TrialSchedule(OverloadRules rules)
{
    /// <summary>The pauses after trials in vain are 6, 36 and 216 patiences. A trial costs the calls of about one.</summary>
    private const int BackoffFactor = 6;
    private const int LongestBackoff = BackoffFactor * BackoffFactor * BackoffFactor;

    private TimeSpan _nextAt = TimeSpan.MinValue;
    private TimeSpan _forgottenAt = TimeSpan.MinValue;
    private int _backoff = 1;

    public bool Allows(TimeSpan now) => now >= _nextAt || !rules.HasFlag(OverloadRules.Backoff);

    public bool HasFailedLately(TimeSpan now) => now < _forgottenAt;

    public void OnHelped() => _forgottenAt = TimeSpan.MinValue;

    public void OnFailed(TimeSpan patience, TimeSpan now)
    {
        if (!HasFailedLately(now))
        {
            _backoff = 1;
        }

        _backoff = Math.Min(_backoff * BackoffFactor, LongestBackoff);
        _nextAt = now + (patience * _backoff);
        _forgottenAt = _nextAt + (patience * LongestBackoff);
    }
}
