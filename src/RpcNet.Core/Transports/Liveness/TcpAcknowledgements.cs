using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.Liveness;

/// <summary>Asks this side's kernel whether the peer's kernel acknowledges what a TCP socket sends. It does so for a paused process too.</summary>
internal static class TcpAcknowledgements
{
    // TCP_INFO and offsets in struct tcp_info (linux/tcp.h).
    private const int TcpInfo = 11;
    private const int State = 0;
    private const int Retransmissions = 2;
    private const int Probes = 3;
    private const int Unacknowledged = 24;
    private const int SinceLastAcknowledgement = 56;
    private const int AcknowledgedBytes = 120;
    private const int RepeatedBytes = 208;
    private const int SendWindow = 228;
    private const byte Established = 1;

    // SIO_TCP_INFO and offsets in TCP_INFO_v0 (mstcpip.h).
    private const int WindowsTcpInfo = unchecked((int)0xD8000027);
    private const int WindowsInfoBytes = 88;
    private const int WindowsBytesInFlight = 28;
    private const int WindowsSendWindow = 36;

    public static ProbeResult GetResult(Socket socket, TimeSpan sinceSent)
    {
        try
        {
            return OperatingSystem.IsLinux() ? OnLinux(socket, sinceSent)
                : IPAddress.IsLoopback(((IPEndPoint)socket.RemoteEndPoint!).Address) || (OperatingSystem.IsWindows() && IsAcknowledgedOnWindows(socket))
                ? ProbeResult.Acknowledged
                : ProbeResult.Nothing;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return ProbeResult.Gone;
        }
    }

    /// <summary>Returns the default on other systems than Linux, and for a socket that is closed.</summary>
    public static TcpProgress GetProgress(Socket socket)
    {
        Span<byte> info = stackalloc byte[SendWindow + sizeof(uint)];
        try
        {
            var length = OperatingSystem.IsLinux() ? socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) : 0;
            if (length < AcknowledgedBytes + sizeof(ulong))
            {
                return default;
            }

            var isWaiting = BitConverter.ToUInt32(info[Unacknowledged..]) > 0 && !IsWindowFull(info[..length]);
            var repeated = length < RepeatedBytes + sizeof(ulong) ? 0 : BitConverter.ToUInt64(info[RepeatedBytes..]);
            return new TcpProgress(isWaiting, BitConverter.ToUInt64(info[AcknowledgedBytes..]), info[Retransmissions], repeated);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return default;
        }
    }

    private static bool IsWindowFull(ReadOnlySpan<byte> info) =>
        info.Length >= SendWindow + sizeof(uint) && BitConverter.ToUInt32(info[SendWindow..]) == 0;

    private static ProbeResult OnLinux(Socket socket, TimeSpan sinceSent)
    {
        Span<byte> info = stackalloc byte[SendWindow + sizeof(uint)];
        var length = socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
        if (info[State] != Established)
        {
            return ProbeResult.Gone;
        }

        // Once the peer's buffer is full, the kernel sends only window probes, and counts those without an answer.
        var isSettled = info[Probes] == 0 && (IsWindowFull(info[..length]) || BitConverter.ToUInt32(info[Unacknowledged..]) == 0);
        return isSettled || BitConverter.ToUInt32(info[SinceLastAcknowledgement..]) < sinceSent.TotalMilliseconds
            ? ProbeResult.Acknowledged
            : ProbeResult.Nothing;
    }

    private static bool IsAcknowledgedOnWindows(Socket socket)
    {
        var info = new byte[WindowsInfoBytes];
        socket.IOControl(WindowsTcpInfo, new byte[sizeof(uint)], info);
        return BitConverter.ToUInt32(info, WindowsBytesInFlight) == 0 || BitConverter.ToUInt32(info, WindowsSendWindow) == 0;
    }
}
