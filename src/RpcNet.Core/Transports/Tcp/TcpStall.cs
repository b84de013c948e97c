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

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private ulong _acknowledgedBytes;
    private TimeSpan? _since;

    /// <summary>Returns the time until the next check, or null if the connection has failed.</summary>
    public TimeSpan? Check(TcpProgress progress, TimeSpan now)
    {
        if (!progress.IsWaiting || progress.AcknowledgedBytes != _acknowledgedBytes)
        {
            _since = null;
        }

        _acknowledgedBytes = progress.AcknowledgedBytes;
        if (!progress.IsWaiting)
        {
            return TimeSpan.MaxValue;
        }

        _since ??= now - (progress.Retransmissions > 0 ? TcpProgress.ShortestRetransmission : TimeSpan.Zero);
        return now - _since >= timeout && progress.Retransmissions >= FailedRetransmissions ? null : CheckInterval;
    }
}
