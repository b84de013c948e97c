namespace RpcNet.Cluster.Leases;

/// <summary>The members can't decide about a lease at the moment.</summary>
/// <param name="reason">Why not, as the end of a sentence.</param>
/// <param name="isExpected">Whether it's only because the cluster is starting.</param>
internal sealed class NoMajorityException(string reason, bool isExpected = false) : Exception(reason)
{
    public bool IsExpected => isExpected;
}
