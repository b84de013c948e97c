namespace RpcNet.Transports.Liveness;

/// <summary>
/// Extends a limit on a slow peer by the time in which the peer is silent. All extensions together are at most the pause timeout, so a peer can't
/// escape the limit by falling silent again and again.
/// </summary>
/// <param name="watch">Null if the connection has none.</param>
/// <param name="relayed">
/// The pause timeout of a relayed connection. This side can't see whether a hop is silent, so it assumes that.
/// </param>
internal sealed class PauseAllowance(PeerWatch? watch, TimeSpan relayed = default)
{
    private TimeSpan _used;

    public static PauseAllowance For(ITransportConnection connection, TimeSpan pauseTimeout) =>
        connection is IWatchedConnection { Watch: null, Hops.Count: > 0 } ? new(watch: null, pauseTimeout) : new(PeerWatch.Of(connection));

    /// <summary>Whether the period that has just ended doesn't count against the peer.</summary>
    /// <remarks>
    /// A debugger may stop only the managed threads, while msquic's keep answering. So without a pause timeout, a tethered peer needn't be silent.
    /// </remarks>
    public bool Excuses(TimeSpan period)
    {
        var limit = watch?.PauseTimeout ?? relayed;
        var mayBeSilent = watch?.IsSilent ?? true;
        if (limit == Timeout.InfiniteTimeSpan)
        {
            return mayBeSilent || watch?.Tether?.IsAttached == true;
        }

        if (mayBeSilent)
        {
            _used += period;
        }

        return mayBeSilent && _used <= limit;
    }

    /// <summary>The peer has done what it had to do.</summary>
    public void Reset() => _used = TimeSpan.Zero;
}
