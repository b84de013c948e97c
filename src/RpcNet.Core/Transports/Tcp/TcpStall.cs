using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Decides when a TCP connection has failed although the peer is heard: the kernel sends the same data again and again,
/// as on a path that drops large packets. A paused peer isn't such a case, because its kernel acknowledges.
/// </summary>
/// <param name="timeout">How long data may stay unacknowledged.</param>
internal sealed class TcpStall(TimeSpan timeout)
{
    // On a long path, this many retransmissions take longer than the timeout.
    private const int FailedRetransmissions = 3;

    // A trickle is no progress: a firewall that drops the kernel's batches lets one packet through for each timeout.
    private const int RepeatsOfTrickle = 2;
    private const int LeastRepeatedBytes = 8 * 1024;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private TcpProgress _atProgress;
    private TimeSpan? _since;

    /// <summary>Returns the time until the next check, or null if the connection has failed.</summary>
    public TimeSpan? Check(TcpProgress progress, TimeSpan now)
    {
        var acknowledged = progress.AcknowledgedBytes - _atProgress.AcknowledgedBytes;
        var repeated = progress.RepeatedBytes - _atProgress.RepeatedBytes;
        if (!progress.IsWaiting || RepeatsOfTrickle * acknowledged > repeated)
        {
            (_atProgress, _since, acknowledged) = (progress, null, 0);
        }

        if (!progress.IsWaiting)
        {
            return TimeSpan.MaxValue;
        }

        _since ??= now - (progress.Retransmissions > 0 ? TcpProgress.ShortestRetransmission : TimeSpan.Zero);
        var isFutile = progress.Retransmissions >= FailedRetransmissions || (acknowledged > 0 && repeated >= LeastRepeatedBytes);
        return now - _since >= timeout && isFutile ? null : CheckInterval;
    }
}
