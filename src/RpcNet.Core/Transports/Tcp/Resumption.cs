namespace RpcNet.Transports.Tcp;

/// <summary>What a connection does next about its carrier.</summary>
internal enum ResumptionStep
{
    Wait,
    Dial,
    GiveUp,
}

/// <summary>
/// Decides when a client dials another carrier, and how long a side without a carrier waits
/// (design/decisions/0068-a-connection-outlives-its-socket.md). It has no task, lock or clock.
/// </summary>
/// <param name="isClient">Only a client dials.</param>
/// <param name="idleTimeout">How much later than its server a client may notice a break.</param>
internal sealed class Resumption(bool isClient, TimeSpan idleTimeout)
{
    /// <summary>Long enough for a proxy to restart, and short enough to wait for a server that has crashed behind a proxy.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // Dials are a quarter of the trouble's age apart. So they add at most that to an outage, and a long one costs few handshakes.
    private const double PauseShare = 0.25;
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(5);

    private TimeSpan _brokenAt;
    private TimeSpan? _dialedAt;
    private long _acknowledgedAtBreak = -1;
    private bool _isDialing;
    private bool _isRefused;

    /// <summary>Whether no carrier works. A silent carrier isn't broken.</summary>
    public bool IsBroken { get; private set; }

    /// <param name="now">The time.</param>
    /// <param name="acknowledged">The bytes that the peer has acknowledged.</param>
    public void OnBroken(TimeSpan now, long acknowledged)
    {
        // If each new carrier breaks before it delivers anything, the time keeps running.
        if (!IsBroken && acknowledged != _acknowledgedAtBreak)
        {
            _brokenAt = now;
            _acknowledgedAtBreak = acknowledged;
        }

        IsBroken = true;
    }

    public void OnResumed() => IsBroken = false;

    /// <param name="isRefused">Whether the server's own address has no listener, or the server doesn't know the connection.</param>
    public void OnDialEnded(bool isRefused)
    {
        _isDialing = false;

        // Beside a silent carrier, a refusal proves nothing: another replica may have answered for a server that is paused.
        _isRefused = isRefused && IsBroken;
    }

    /// <summary>Returns the next step, and the time until the next check if nothing happens.</summary>
    /// <param name="now">The time.</param>
    /// <param name="silence">The time since the peer was heard; null if it doesn't count as silent.</param>
    public (ResumptionStep Step, TimeSpan Next) Check(TimeSpan now, TimeSpan? silence)
    {
        var next = TimeSpan.MaxValue;
        if (IsBroken)
        {
            next = _brokenAt + Patience + (isClient ? TimeSpan.Zero : idleTimeout) - now;
        }

        if (_isRefused || next <= TimeSpan.Zero)
        {
            return (ResumptionStep.GiveUp, TimeSpan.MaxValue);
        }

        var age = IsBroken ? now - _brokenAt : silence;
        if (!isClient || _isDialing || age is null)
        {
            return (ResumptionStep.Wait, next);
        }

        var pause = TimeSpan.FromTicks(Math.Clamp((PauseShare * age.Value).Ticks, s_shortestPause.Ticks, s_longestPause.Ticks));
        if (_dialedAt + pause - now is { Ticks: > 0 } left)
        {
            return (ResumptionStep.Wait, left < next ? left : next);
        }

        // A dial from before the break may have waited on the old route, so the time begins with the next one.
        if (IsBroken && _dialedAt < _brokenAt)
        {
            _brokenAt = now;
        }

        _isDialing = true;
        _dialedAt = now;
        return (ResumptionStep.Dial, next);
    }
}
