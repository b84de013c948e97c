namespace RpcNet.Server.Internal;

/// <summary>Watches how a method's calls end, and says when a limit is worth a try. Times are seconds.</summary>
/// <param name="mayProbe">False for streams, whose callers often leave because they have what they need.</param>
internal sealed class OverloadDetector(bool mayProbe)
{
    public const int Probes = 4;

    private AnswerHistory? _history;
    private double _restUntil = double.NegativeInfinity;
    private double _lastAttempt = double.NegativeInfinity;
    private int _attempts;
    private int _answeredProbes;

    /// <summary>Until then, a deep slump counts as the one that a limit was tried for.</summary>
    private double _relapseUntil = double.NegativeInfinity;

    /// <summary>Until then, some answers count as quick although other callers give up, as with long polls.</summary>
    private double _mixedUntil = double.NegativeInfinity;

    /// <summary>A crowd whose giving up has wasted nothing, and until when that is believed.</summary>
    private (double Crowd, double Until) _harmless;

    public Slump? Slump { get; private set; }

    public void OnEnded(double now, in CallEnd end, bool isProbe)
    {
        _history ??= new AnswerHistory();
        if (Slump is not null && Slump.EndsWith(now, end))
        {
            _mixedUntil = end.IsAnswered ? now + (8 * Slump.Patience) : _mixedUntil;
            Slump = null;
        }

        if (end.IsAnswered)
        {
            _history.Add(now, end);
            _answeredProbes += isProbe && end.Latency <= Slump?.Patience ? 1 : 0;
        }
        else if (end.GaveUp is not null)
        {
            Slump ??= Begin(new Slump(now, end, _history));
        }

        Slump?.Add(now, end);
        if (Slump is not null && Slump.KeepsPace(now))
        {
            _harmless = (Slump.Crowd, now + (30 * Slump.Patience));
        }
    }

    /// <param name="lastTrial">See <see cref="OverloadController"/>.</param>
    public bool SuspectsOverload(double now, double lastTrial)
    {
        if (Slump is null || IsHarmless(now, Slump))
        {
            return false;
        }

        if (now < _mixedUntil)
        {
            return now >= _restUntil && Slump.GiveUps >= 48 && Slump.ShowsWaste(now);
        }

        var hasRelapsed = now < _relapseUntil && Slump.IsDeep(now);
        var hasEvidence = (Slump.GiveUps >= 8 && Slump.ShowsWaste(now)) || hasRelapsed;
        var hasPassedProbe = _answeredProbes >= Probes - 1 && Slump.IsDeep(now);
        var joins = lastTrial > Math.Max(_lastAttempt, now - Slump.Patience) && (Slump.IsSudden(now) || hasEvidence);
        return (hasEvidence && now >= _restUntil) || hasPassedProbe || joins;
    }

    /// <summary>Whether only an experiment can tell a full queue from a method that has nothing to answer.</summary>
    public bool NeedsProbe(double now) =>
        mayProbe && now >= Math.Max(_mixedUntil, _restUntil) && Slump?.IsDeep(now) == true && !IsHarmless(now, Slump);

    /// <summary>Stays quiet after an experiment, for twice as long each time.</summary>
    /// <param name="hasHelped">Whether the experiment was a limit that helped for a while.</param>
    public void Rest(double now, double patience, bool hasHelped = false)
    {
        _answeredProbes = 0;
        _attempts = hasHelped ? 0 : Math.Min(_attempts + 1, 6);
        _relapseUntil = hasHelped ? now + (30 * patience) : _relapseUntil;
        _lastAttempt = now;
        _restUntil = now + (patience * (1 << _attempts));
    }

    /// <summary>Forgets the slump, because a limit changes how calls end.</summary>
    public void Reset() => Slump = null;

    private bool IsHarmless(double now, Slump slump) => now < _harmless.Until && slump.Crowd < 1.2 * _harmless.Crowd;

    private Slump Begin(Slump slump)
    {
        _answeredProbes = 0;
        if (slump.Capacity > 0 && slump.Since >= _mixedUntil && slump.Since - _lastAttempt > 4 * slump.Patience)
        {
            // The method has been well since, so earlier experiments say nothing about this queue.
            _attempts = 0;
            _restUntil = slump.Since;
        }

        return slump;
    }
}
