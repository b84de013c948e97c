using System.Net.Sockets;

namespace RpcNet.Transports.Tcp;

/// <summary>What the kernel says about the data that a TCP socket sends.</summary>
/// <param name="IsWaiting">Whether data is unacknowledged, although the peer has room for it.</param>
/// <param name="AcknowledgedBytes">The bytes that the peer has acknowledged since the start.</param>
/// <param name="Retransmissions">How often the oldest unacknowledged data has timed out.</param>
/// <param name="RepeatedBytes">The bytes that were sent again since the start.</param>
internal readonly record struct TcpProgress(bool IsWaiting, ulong AcknowledgedBytes, int Retransmissions, ulong RepeatedBytes = 0)
{
    // TCP_INFO and offsets in struct tcp_info (linux/tcp.h).
    private const int TcpInfo = 11;
    private const int StateAt = 0;
    private const int RetransmissionsAt = 2;
    private const int UnacknowledgedAt = 24;
    private const int AcknowledgedBytesAt = 120;
    private const int RepeatedBytesAt = 208;
    private const int SendWindowAt = 228;

    // TCP_CLOSE. After the peer's orderly close, the state would be TCP_CLOSE_WAIT.
    private const int ClosedState = 7;

    /// <summary>Linux waits at least this long before a timeout (TCP_RTO_MIN).</summary>
    public static TimeSpan ShortestRetransmission { get; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Nothing is acknowledged, however often it's sent.</summary>
    public static TcpProgress CutOff { get; } = new(IsWaiting: true, AcknowledgedBytes: 0, Retransmissions: byte.MaxValue);

    /// <summary>Whether the connection was reset. If a write has got that error, a read only gets the end of the stream.</summary>
    public bool IsReset { get; private init; }

    /// <summary>Returns the default on other systems than Linux, and for a socket that is closed.</summary>
    public static TcpProgress Of(Socket socket)
    {
        Span<byte> info = stackalloc byte[SendWindowAt + sizeof(uint)];
        try
        {
            var length = OperatingSystem.IsLinux() ? socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) : 0;
            if (length < AcknowledgedBytesAt + sizeof(ulong))
            {
                return default;
            }

            var isWindowFull = length == info.Length && BitConverter.ToUInt32(info[SendWindowAt..]) == 0;
            var isWaiting = BitConverter.ToUInt32(info[UnacknowledgedAt..]) > 0 && !isWindowFull;
            var repeated = length < RepeatedBytesAt + sizeof(ulong) ? 0 : BitConverter.ToUInt64(info[RepeatedBytesAt..]);
            return new TcpProgress(isWaiting, BitConverter.ToUInt64(info[AcknowledgedBytesAt..]), info[RetransmissionsAt], repeated)
            {
                IsReset = info[StateAt] == ClosedState,
            };
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return default;
        }
    }
}
