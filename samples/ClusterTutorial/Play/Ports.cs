using System.Globalization;
using System.Net;
using System.Net.Sockets;
using RpcNet;

namespace ClusterTutorial.Play;

/// <summary>Chooses the addresses of the processes.</summary>
internal static class Ports
{
    // Hyper-V reserves blocks of 100 ports, so a neighbor of a port that is taken is a poor choice.
    private const int Stride = 1_000;
    private const int Lowest = 20_000;

    /// <summary>Returns a loopback address with the port that a variable names, or else with the usual port or the first free one below it.</summary>
    /// <exception cref="PlayException">The variable isn't a port, or no port is free.</exception>
    public static string Choose(string variable, int usual)
    {
        if (Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text)
        {
            return ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) && port > 0
                ? $"127.0.0.1:{port}"
                : throw new PlayException($"{variable} = '{RpcText.ToPrintable(text)}': must be a port from 1 to 65535.");
        }

        for (var port = usual; port >= Lowest; port -= Stride)
        {
            if (CanBind(port, SocketType.Dgram, ProtocolType.Udp) && CanBind(port, SocketType.Stream, ProtocolType.Tcp))
            {
                return $"127.0.0.1:{port}";
            }
        }

        throw new PlayException($"No free port was found. Set {variable} to one.");
    }

    private static bool CanBind(int port, SocketType type, ProtocolType protocol)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
