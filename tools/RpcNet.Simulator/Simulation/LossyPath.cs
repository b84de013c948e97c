namespace RpcNet.Simulator.Simulation;

/// <summary>
/// One direction of a QUIC connection over a path that loses packets. Lost packets are sent again, each time after twice the
/// delay. When none arrives for a while, the messages are lost, and the handshake of a new connection has to succeed.
/// </summary>
internal sealed class LossyPath(Random random)
{
    /// <summary>After unanswered probes, a member opens a new connection.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2.5);

    // The transport's defaults, and what ngtcp2 assumes of a path that it has and has not measured (RFC 9002 section 6.2).
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RedialDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxRedialDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan FirstProbeTimeout = TimeSpan.FromSeconds(1);

    private bool _isOpen = true;
    private TimeSpan _busyUntil;
    private TimeSpan _redialDelay = RedialDelay;

    /// <summary>How late a message arrives that's sent now, or null when it's lost with its connection.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="loss">The share of packets that the path loses.</param>
    public TimeSpan? Send(TimeSpan now, double loss)
    {
        if (!_isOpen && (now < _busyUntil || !Connect(now, loss)))
        {
            return null;
        }

        if (Resend(loss, ProbeTimeout, Patience) is { } late)
        {
            return (_busyUntil > now ? _busyUntil - now : TimeSpan.Zero) + late;
        }

        _isOpen = false;
        _busyUntil = now + Patience;
        return null;
    }

    private bool Connect(TimeSpan now, double loss)
    {
        // The client's first flight and its last one.
        if (Resend(loss, FirstProbeTimeout, ConnectTimeout) is { } first
            && Resend(loss, ProbeTimeout, ConnectTimeout - first) is { } last)
        {
            _isOpen = true;
            _busyUntil = now + first + last;
            _redialDelay = RedialDelay;
            return true;
        }

        _busyUntil = now + ConnectTimeout + _redialDelay;
        _redialDelay = 2 * _redialDelay < MaxRedialDelay ? 2 * _redialDelay : MaxRedialDelay;
        return false;
    }

    private TimeSpan? Resend(double loss, TimeSpan pause, TimeSpan limit)
    {
        var late = TimeSpan.Zero;

        // A probe sends two packets (RFC 9002 section 6.2.4).
        for (var lost = loss; random.NextDouble() < lost; lost = loss * loss)
        {
            late += pause;
            pause *= 2;
            if (late > limit)
            {
                return null;
            }
        }

        return late;
    }
}
