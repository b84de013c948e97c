namespace RpcNet.Transports.SystemNetQuic;

/// <summary>What a connection has sent and received.</summary>
internal readonly record struct PathCounts
{
    /// <summary>The bytes that the application wrote to streams.</summary>
    public long WrittenBytes { get; init; }

    /// <summary>The bytes of streams that were sent, retransmissions included.</summary>
    public long SentBytes { get; init; }

    public long SentPackets { get; init; }

    /// <summary>The sent packets that had only acknowledgements.</summary>
    public long AckOnlyPackets { get; init; }

    /// <summary>The sent packets of any kind that were lost.</summary>
    public long LostPackets { get; init; }

    public long ReceivedPackets { get; init; }

    public long ReceivedAcks { get; init; }

    public static PathCounts operator -(PathCounts later, PathCounts earlier) => new()
    {
        WrittenBytes = later.WrittenBytes - earlier.WrittenBytes,
        SentBytes = later.SentBytes - earlier.SentBytes,
        SentPackets = later.SentPackets - earlier.SentPackets,
        AckOnlyPackets = later.AckOnlyPackets - earlier.AckOnlyPackets,
        LostPackets = later.LostPackets - earlier.LostPackets,
        ReceivedPackets = later.ReceivedPackets - earlier.ReceivedPackets,
        ReceivedAcks = later.ReceivedAcks - earlier.ReceivedAcks,
    };
}
