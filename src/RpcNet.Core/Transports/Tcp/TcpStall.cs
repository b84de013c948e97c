using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Notices that data doesn't get through although the peer may be heard: the kernel sends the same data again and again,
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

    private TcpProgress _atProgress;
    private TimeSpan? _since;
    private bool _wasCutOff;

    /// <summary>The number of retransmissions when the peer was first heard during a stall.</summary>
    private int? _heardAtRetransmission;

    /// <summary>How often to check while <see cref="IsWaiting"/>.</summary>
    public static TimeSpan CheckInterval { get; } = TimeSpan.FromMilliseconds(100);

    public bool IsWaiting => _since is not null;

    /// <param name="wasHeard">Whether new data has arrived since the last check.</param>
    public DeliveryState Check(TcpProgress progress, TimeSpan now, bool wasHeard = false)
    {
        var acknowledged = progress.AcknowledgedBytes - _atProgress.AcknowledgedBytes;
        var repeated = progress.RepeatedBytes - _atProgress.RepeatedBytes;

        // The bytes that were repeated during an outage are no sign of a trickle.
        var isCutOff = progress.Retransmissions >= FailedRetransmissions;
        var isBack = _wasCutOff && !isCutOff;
        _wasCutOff = isCutOff;
        if (!progress.IsWaiting || isBack || RepeatsOfTrickle * acknowledged > repeated)
        {
            (_atProgress, _since, acknowledged) = (progress, null, 0);
            _heardAtRetransmission = null;
        }

        if (!progress.IsWaiting)
        {
            return DeliveryState.Works;
        }

        _since ??= now - (progress.Retransmissions > 0 ? TcpProgress.ShortestRetransmission : TimeSpan.Zero);
        if (now - _since < timeout)
        {
            return DeliveryState.Works;
        }

        if (isCutOff)
        {
            // The peer can send new data only while it gets acknowledgements. If a whole retransmission fails meanwhile, there's no outage.
            if (wasHeard)
            {
                _heardAtRetransmission ??= progress.Retransmissions;
            }

            var isProven = wasHeard && progress.Retransmissions >= _heardAtRetransmission + 2;
            return isProven ? DeliveryState.Broken : DeliveryState.Stalled;
        }

        return acknowledged > 0 && repeated >= LeastRepeatedBytes ? DeliveryState.Broken : DeliveryState.Works;
    }
}
