using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace RpcNet.Transports.Tcp;

/// <summary>What a client must know to continue a connection: two random variable-length integers, of 62 bits each.</summary>
internal readonly record struct ConnectionSecret(long First, long Second)
{
    public static ConnectionSecret Create()
    {
        Span<long> halves = stackalloc long[2];
        RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(halves));
        return new(halves[0] >>> 2, halves[1] >>> 2);
    }
}
