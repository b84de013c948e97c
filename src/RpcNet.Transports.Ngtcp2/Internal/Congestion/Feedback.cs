namespace RpcNet.Transports.Ngtcp2.Internal.Congestion;

/// <summary>What has happened to the packets in flight since a connection last sent.</summary>
/// <param name="Flight">The bytes that were in flight then.</param>
/// <param name="Released">The bytes that were acknowledged or lost.</param>
/// <param name="Lost">The part that was lost.</param>
/// <param name="Signal">The congestion event (RFC 9002 section 7.3.2), of which there's at most one in a round trip.</param>
internal readonly record struct Feedback(long Flight, long Released, long Lost, CongestionSignal Signal);

internal enum CongestionSignal
{
    None,

    /// <summary>Packets were lost, which congestion may or may not have caused.</summary>
    Loss,

    /// <summary>A router has marked packets (ECN).</summary>
    Mark,

    /// <summary>Nothing got through for several probe timeouts (RFC 9002 section 7.6), or the path is a new one.</summary>
    Collapse,
}
