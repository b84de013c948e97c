using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.TestKit;

/// <summary>Reserves ports of the loopback address, for both UDP and TCP, until the test process ends.</summary>
/// <remarks>
/// A port stays unbound until its server has started, and again while the server restarts. So it lies below the range
/// from which the system gives ports to other sockets. Tests get only even ports, and a socket on the next odd port
/// tells all test processes that the even port is taken.
/// </remarks>
public static class Ports
{
    private const int First = 20_000;
    private const int Count = 5_000;

    private static readonly ConcurrentBag<Socket> Markers = [];

    public static int Find()
    {
        var start = Random.Shared.Next(Count);
        for (var i = 0; i < Count; i++)
        {
            var port = First + (2 * ((start + i) % Count));
            if (TryReserve(port))
            {
                return port;
            }
        }

        throw new InvalidOperationException($"All {Count} ports for tests are in use.");
    }

    /// <summary>Returns "127.0.0.1:PORT".</summary>
    public static string FindAddress() => $"127.0.0.1:{Find()}";

    private static bool TryReserve(int port)
    {
        var marker = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        using var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        using var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            marker.Bind(new IPEndPoint(IPAddress.Loopback, port + 1));
            udp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            tcp.Bind(new IPEndPoint(IPAddress.Loopback, port));
        }
        catch (SocketException)
        {
            marker.Dispose();
            return false;
        }

        Markers.Add(marker);
        return true;
    }
}
