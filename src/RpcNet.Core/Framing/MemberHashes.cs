using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace RpcNet.Framing;

/// <summary>Which member of which cluster a server is, as its SETTINGS say. The default value says nothing.</summary>
internal readonly record struct MemberHashes(long Cluster, long Node)
{
    public static MemberHashes Of(string? cluster, string? nodeId) => new(Hash(cluster), Hash(nodeId));

    private static long Hash(string? name) =>
        name is null ? 0 : BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
