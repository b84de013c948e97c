using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Tcp;

internal static class Sockets
{
    private const int TcpLevel = 6;
    private const int MaxSegment = 2;
    private const int NotSentLowWaterMark = 25;
    private const int UserTimeout = 18;
    private const int LongestRetransmission = 44;
    private const int WindowsRetransmissionTime = 5;
    private const int MostUnsentBytes = 128 * 1024;

    // What Linux falls back to when it's told to probe (tcp_base_mss).
    private const int SmallSegmentBytes = 1024;

    /// <summary>Sets the options of a connection's socket.</summary>
    public static void Prepare(Socket socket)
    {
        socket.NoDelay = true;
        if (OperatingSystem.IsLinux())
        {
            // Without this, the kernel takes megabytes on a slow path, and urgent frames wait behind them.
            socket.SetRawSocketOption(TcpLevel, NotSentLowWaterMark, BitConverter.GetBytes(MostUnsentBytes));
        }
    }

    /// <summary>
    /// Limits the packets of both sides, for a path that drops large ones without an ICMP message. Linux doesn't notice
    /// such a path by default. Call it before connecting.
    /// </summary>
    public static void UseSmallPackets(Socket socket)
    {
        if (OperatingSystem.IsLinux())
        {
            socket.SetRawSocketOption(TcpLevel, MaxSegment, BitConverter.GetBytes(SmallSegmentBytes));
        }
    }

    /// <summary>
    /// Keeps the kernel from ending a connection during a pause that RpcNet would wait out. By default, Windows gives up
    /// after five retransmissions, which take about 20 s on a local network. Call it after connecting.
    /// </summary>
    public static void OutlastPauses(Socket socket)
    {
        // The value of TCP_MAXRT: about as long as Linux retransmits by default (tcp_retries2).
        const int Seconds = 15 * 60;
        if (!OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            socket.SetRawSocketOption(TcpLevel, WindowsRetransmissionTime, BitConverter.GetBytes(Seconds));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // A sandbox refuses the option, or the socket is closed.
        }
    }

    /// <summary>
    /// Has the kernel retransmit every second and never give up, or restores its defaults. It does nothing before Linux 6.15.
    /// </summary>
    public static void HurryRetransmissions(Socket socket, bool isHurried)
    {
        // The range of TCP_RTO_MAX_MS. At the shortest value, the kernel's 15 retransmissions would end the connection after 15 s.
        const int ShortestMilliseconds = 1000;
        const int DefaultMilliseconds = 120_000;
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            var longest = isHurried ? ShortestMilliseconds : DefaultMilliseconds;
            socket.SetRawSocketOption(TcpLevel, LongestRetransmission, BitConverter.GetBytes(longest));
            socket.SetRawSocketOption(TcpLevel, UserTimeout, BitConverter.GetBytes(isHurried ? int.MaxValue : 0));
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The kernel lacks the option, or the socket is closed.
        }
    }

    public static bool HasUnreadData(Socket socket)
    {
        try
        {
            return socket.Available > 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The socket's reader reports it.
            return false;
        }
    }

    /// <summary>A socket for both families shows IPv4 addresses as IPv6 ones. This undoes it.</summary>
    public static IPEndPoint Unmapped(EndPoint? endPoint) =>
        endPoint is not IPEndPoint ip ? new IPEndPoint(IPAddress.None, 0)
        : ip.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(ip.Address.MapToIPv4(), ip.Port)
        : ip;
}
