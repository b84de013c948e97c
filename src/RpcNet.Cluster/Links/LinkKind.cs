namespace RpcNet.Cluster.Links;

/// <summary>What a stream between two members is for: the first byte of its first frame.</summary>
internal enum LinkKind : byte
{
    Topic = 1,
    Lease = 2,
}
