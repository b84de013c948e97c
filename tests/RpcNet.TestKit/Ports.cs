using System.Net;
using System.Net.Sockets;

namespace RpcNet.TestKit;

/// <summary>Finds ports of the loopback address that are free at this moment, for both UDP and TCP.</summary>
public static class Ports
{
    public static int Find() => Find(static () => 0);

    /// <summary>Returns "127.0.0.1:PORT".</summary>
    public static string FindAddress() => $"127.0.0.1:{Find()}";

    /// <summary>Returns a port below those that the system hands out, so no other test gets it before it's bound.</summary>
    public static int FindLow() => Find(static () => Random.Shared.Next(20_000, 30_000));

    private static int Find(Func<int> choose)
    {
        for (var attempt = 0; ; attempt++)
        {
            using var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            using var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                tcp.Bind(new IPEndPoint(IPAddress.Loopback, choose()));
                udp.Bind(tcp.LocalEndPoint!);
                return ((IPEndPoint)tcp.LocalEndPoint!).Port;
            }
            catch (SocketException) when (attempt < 1000)
            {
                // The next port may be free for both.
            }
        }
    }
}
