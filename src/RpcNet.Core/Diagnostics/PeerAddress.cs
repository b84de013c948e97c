using System.Net;

namespace RpcNet.Diagnostics;

/// <summary>Writes a client's address for people.</summary>
internal static class PeerAddress
{
    /// <summary>A proxy passes on a client's address, but seldom its port.</summary>
    public static string Format(IPEndPoint peer)
    {
        var address = peer.Address.IsIPv4MappedToIPv6 ? peer.Address.MapToIPv4() : peer.Address;
        return peer.Port == 0 ? address.ToString() : new IPEndPoint(address, peer.Port).ToString();
    }
}
