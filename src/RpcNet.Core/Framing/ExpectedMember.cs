namespace RpcNet.Framing;

/// <summary>The member that a connection is meant for. Another process may have its address by now.</summary>
/// <param name="NodeId">The member's id.</param>
/// <param name="Cluster">The name of its cluster; null if that's unknown.</param>
/// <param name="NamesItself">Whether the member is known to name itself in its SETTINGS.</param>
internal sealed record ExpectedMember(string NodeId, string? Cluster, bool NamesItself)
{
    /// <returns>Why a server isn't this member; null if nothing speaks against it.</returns>
    public string? FindMismatch(MemberHashes server)
    {
        var expected = MemberHashes.Of(Cluster, NodeId);
        if (server == default ? NamesItself : server.Node != expected.Node)
        {
            return $"another process has the address of the member '{NodeId}'";
        }

        var isOfAnotherCluster = server != default && Cluster is not null && server.Cluster != expected.Cluster;
        return isOfAnotherCluster ? $"the process at this address isn't a member of the cluster '{Cluster}'" : null;
    }
}
