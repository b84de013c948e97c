using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace RpcNet.Transports.Liveness;

/// <summary>The ends of a TCP connection as one side sees them. A peer of version 0.4 needs them to outlast a pause.</summary>
/// <param name="Value">From the highest bits: 16 bits of the SHA-256 of the server's address as IPv6, the server's port, the client's port.</param>
internal readonly record struct TcpRoute(long Value)
{
    public static TcpRoute Of(Socket socket, bool isServer) =>
        Of((IPEndPoint)socket.LocalEndPoint!, (IPEndPoint)socket.RemoteEndPoint!, isServer);

    public static TcpRoute Of(IPEndPoint local, IPEndPoint remote, bool isServer) => isServer ? Of(remote, local) : Of(local, remote);

    public static TcpRoute Of(IPEndPoint client, IPEndPoint server)
    {
        long address = BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(server.Address.MapToIPv6().GetAddressBytes()));
        return new((address << 32) + ((long)server.Port << 16) + client.Port);
    }
}
