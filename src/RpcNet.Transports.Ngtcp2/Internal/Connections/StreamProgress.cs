namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>What <see cref="DeliveryWatch"/> remembers of one stream. I/O thread only.</summary>
internal struct StreamProgress
{
    /// <summary>The first check that found data unacknowledged since the last acknowledgement; 0 if there was none.</summary>
    public ulong WaitingSince;

    /// <summary>The number of checks since then that found new losses.</summary>
    public int LossyChecks;

    /// <summary>The stream's lost packets that have been counted.</summary>
    public uint Losses;
}
