using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;

namespace RpcNet.Transports.Liveness;

/// <summary>The ends of a TCP connection as one side sees them. They show a translated address.</summary>
/// <param name="Value">From the highest bits: 16 bits of the SHA-256 of the server's address as IPv6, the server's port, the client's port.</param>
internal readonly record struct TcpRoute(long Value)
{
    /// <summary>See <see cref="HashOf"/>.</summary>
    public ushort ServerAddress => (ushort)(Value >> 32);

    /// <summary>The server's address and port.</summary>
    public long Server => Value >> 16;

    /// <summary>Enough of an address to compare it, and too little to reveal it.</summary>
    public static ushort HashOf(IPAddress address) =>
        BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(address.MapToIPv6().GetAddressBytes()));

    public static TcpRoute Of(IPEndPoint local, IPEndPoint remote, bool isServer) => isServer ? Of(remote, local) : Of(local, remote);

    public static TcpRoute Of(IPEndPoint client, IPEndPoint server)
    {
        long address = HashOf(server.Address);
        return new((address << 32) + ((long)server.Port << 16) + client.Port);
    }
}
