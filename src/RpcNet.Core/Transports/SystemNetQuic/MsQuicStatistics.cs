using System.Runtime.InteropServices;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>QUIC_STATISTICS_V2 of msquic.h. Later versions only append fields, and fill as many as fit.</summary>
[StructLayout(LayoutKind.Explicit, Size = 208)]
internal struct MsQuicStatistics
{
    [FieldOffset(16)]
    public uint MinRttMicroseconds;

    [FieldOffset(64)]
    public long SendTotalPackets;

    [FieldOffset(72)]
    public long SendRetransmittablePackets;

    [FieldOffset(80)]
    public long SendSuspectedLostPackets;

    [FieldOffset(88)]
    public long SendSpuriousLostPackets;

    [FieldOffset(104)]
    public long SendTotalStreamBytes;

    [FieldOffset(120)]
    public long RecvTotalPackets;

    [FieldOffset(136)]
    public long RecvDroppedPackets;

    [FieldOffset(176)]
    public long RecvValidAckFrames;

    /// <summary>Zero before the first sample.</summary>
    public readonly TimeSpan MinRoundTrip =>
        MinRttMicroseconds == uint.MaxValue ? TimeSpan.Zero : TimeSpan.FromMicroseconds(MinRttMicroseconds);

    public readonly long LostPackets => SendSuspectedLostPackets - SendSpuriousLostPackets;

    public readonly long ValidReceivedPackets => RecvTotalPackets - RecvDroppedPackets;

    public readonly PathCounts GetCounts(long writtenBytes) => new()
    {
        WrittenBytes = writtenBytes,
        SentBytes = SendTotalStreamBytes,
        SentPackets = SendTotalPackets,
        AckOnlyPackets = SendTotalPackets - SendRetransmittablePackets,
        LostPackets = LostPackets,
        ReceivedPackets = ValidReceivedPackets,
        ReceivedAcks = RecvValidAckFrames,
    };
}
