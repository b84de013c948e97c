namespace RpcNet.Cluster.Membership;

/// <summary>
/// The node at the other end of a connection. A process has one node id as long as it runs, so a connection speaks for one node: the one that the
/// peer's certificate names, or else the sender of its first message.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class GossipSender(MemberName? certified)
{
    private readonly Lock _lock = new();
    private NodeId _id = certified?.NodeId ?? default;

    /// <summary>That of the last message.</summary>
    public ulong Generation { get; set; }

    public bool Is(NodeIdentity process) => process.Id == _id && process.Generation == Generation;

    /// <summary>Checks the sender of a message.</summary>
    /// <returns>Why the connection can't speak for it, or null.</returns>
    public string? Check(NodeId from)
    {
        lock (_lock)
        {
            if (_id.IsEmpty)
            {
                _id = from;
            }

            return _id == from ? null
                : certified is null ? $"it claims to be node '{from}', but was node '{_id}' before"
                : $"it claims to be node '{from}', but its certificate is that of node '{_id}'";
        }
    }
}
