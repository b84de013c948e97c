namespace RpcNet.Transports.Liveness;

/// <summary>What the kernel says about the data that a TCP socket sends.</summary>
/// <param name="IsWaiting">Whether data is unacknowledged, although the peer has room for it.</param>
/// <param name="AcknowledgedBytes">The bytes that the peer has acknowledged since the start.</param>
/// <param name="Retransmissions">How often the oldest unacknowledged data has timed out.</param>
/// <param name="RepeatedBytes">The bytes that were sent again since the start.</param>
internal readonly record struct TcpProgress(bool IsWaiting, ulong AcknowledgedBytes, int Retransmissions, ulong RepeatedBytes = 0)
{
    /// <summary>Linux waits at least this long before a timeout (TCP_RTO_MIN).</summary>
    public static TimeSpan ShortestRetransmission { get; } = TimeSpan.FromMilliseconds(200);
}
