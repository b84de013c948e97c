namespace RpcNet.Framing;

/// <summary>The refusal of peers whose RpcNet is older than the oldest version that this one works with.</summary>
/// <remarks>
/// No frame has a version number, so an old peer shows only by what it leaves out. A peer in another language may leave out the same.
/// That's why only members and agents are refused, which always run RpcNet. See "Old peers" in design/wire-protocol.md.
/// </remarks>
internal static class OldPeers
{
    /// <summary>Says why a peer is refused and what to do, as the end of a sentence.</summary>
    /// <param name="peer">Such as "the member 'worker-1'". Both sides may log the text, so it must not be "it".</param>
    public static string Describe(string peer) =>
        $"{peer} runs a version of RpcNet before 0.6. Upgrade all processes of the cluster to 0.6 first, and then to a later version";

    /// <summary>Whether a server must be refused. Since 0.6, every server of RpcNet states its spare calls.</summary>
    /// <param name="isInCluster">Whether the client knows the server as a member or an agent.</param>
    public static bool Includes(PeerSettings server, bool isInCluster) =>
        server.SpareCalls is null && (isInCluster || server.Member != default);
}
