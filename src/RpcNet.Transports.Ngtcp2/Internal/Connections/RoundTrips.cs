namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>Tells the length of a path from the queue on it, by the round trips that were measured. Times are in nanoseconds.</summary>
internal sealed class RoundTrips
{
    private const ulong Millisecond = 1_000_000;
    private const ulong PathMemory = 15_000 * Millisecond;

    private RecentMinimum _ofPath = new();

    /// <summary>The round trip without a queue; 0 before the first measurement.</summary>
    public ulong Base { get; private set; }

    /// <summary>Whether the path is so short that timers and threads cause more delay than its queues.</summary>
    public bool IsShort => Base < Millisecond;

    /// <param name="now">The time.</param>
    /// <param name="latest">The last measurement, which includes the time for which the peer held back its acknowledgement.</param>
    /// <param name="smoothed">The average without that time (RFC 9002 section 5.3).</param>
    /// <param name="shortest">The shortest measurement ever.</param>
    public void Add(ulong now, ulong latest, ulong smoothed, ulong shortest)
    {
        _ofPath.Add(now, Math.Min(latest, smoothed), PathMemory);

        // The route can become longer, as when a VPN comes up. A small rise is more likely a queue that never empties.
        var hasGrown = _ofPath.Value > (2 * shortest) + (5 * Millisecond);
        Base = hasGrown ? _ofPath.Value : shortest;
    }

    /// <summary>The minimum of the current period and of the one before it.</summary>
    private struct RecentMinimum()
    {
        private ulong _current = ulong.MaxValue;
        private ulong _previous = ulong.MaxValue;
        private ulong _begin;

        public readonly ulong Value => Math.Min(_current, _previous);

        public void Add(ulong now, ulong sample, ulong period)
        {
            if (now - _begin >= period)
            {
                _previous = _current;
                _current = ulong.MaxValue;
                _begin = now;
            }

            _current = Math.Min(_current, sample);
        }
    }
}
