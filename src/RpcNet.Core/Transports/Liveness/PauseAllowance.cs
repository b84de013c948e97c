namespace RpcNet.Transports.Liveness;

/// <summary>
/// Extends a limit on a slow peer by the time in which the peer is paused. All extensions together are at most the pause timeout, so a peer can't
/// escape the limit by pausing again and again.
/// </summary>
internal sealed class PauseAllowance(PeerWatch? watch)
{
    private TimeSpan _used;

    /// <summary>Whether the period that has just ended doesn't count against the peer.</summary>
    /// <remarks>
    /// A debugger may stop only the managed threads, while msquic's keep answering. So without a pause timeout, a tethered peer needn't be silent.
    /// </remarks>
    public bool Excuses(TimeSpan period) => watch?.PauseTimeout == Timeout.InfiniteTimeSpan
        ? watch is { IsSilent: true } or { Probe: Tether { IsAttached: true } }
        : watch is { IsSilent: true } && (_used += period) <= watch.PauseTimeout;

    /// <summary>The peer has done what it had to do.</summary>
    public void Reset() => _used = TimeSpan.Zero;
}
