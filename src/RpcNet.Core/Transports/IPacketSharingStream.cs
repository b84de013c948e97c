namespace RpcNet.Transports;

/// <summary>A stream whose engine sends each write at once, unless it's told otherwise.</summary>
internal interface IPacketSharingStream
{
    /// <summary>Whether the following writes leave with the connection's <see cref="SendTurn"/>. Set by the writer.</summary>
    bool SharesPackets { get; set; }
}
