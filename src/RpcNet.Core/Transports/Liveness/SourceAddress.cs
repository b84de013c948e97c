using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Notices that the route to a silent server has changed, as when a VPN comes up. A socket keeps its first local address,
/// whose packets may now be dropped without an error. One thread at a time.
/// </summary>
/// <remarks>
/// Another port at the same address is no reason to migrate: a load balancer would give that to another server.
/// </remarks>
internal sealed class SourceAddress(TimeProvider time)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private TimeSpan _nextLookAt;

    /// <summary>Returns the local address that a new socket would get, unless that's the current one. Looks once a second.</summary>
    public IPAddress? FindOther(IPAddress current, IPEndPoint server)
    {
        var now = time.GetElapsedTime(0);
        if (now < _nextLookAt)
        {
            return null;
        }

        _nextLookAt = now + s_interval;
        try
        {
            // It sends nothing.
            using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(server);
            var chosen = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return chosen.MapToIPv6().GetAddressBytes().SequenceEqual(current.MapToIPv6().GetAddressBytes()) ? null : chosen;
        }
        catch (SocketException)
        {
            // There's no route now.
            return null;
        }
    }
}
