namespace RpcNet.Cluster.Leases;

/// <summary>A lease can never be renewed again, so its job must stop at once.</summary>
/// <param name="reason">Why not, as the end of a sentence.</param>
internal sealed class LeaseLostException(string reason) : Exception(reason);
