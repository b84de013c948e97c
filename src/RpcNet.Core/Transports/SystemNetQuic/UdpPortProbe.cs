using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Finds out by ICMP whether a server's UDP port is closed, which msquic reports only during a handshake. A running server
/// drops the probe's single byte. It never blocks. One thread at a time probes, and any thread can dispose it.
/// </summary>
internal sealed class UdpPortProbe(IPEndPoint server) : IDisposable
{
    [SuppressMessage("Usage", "CA2213", Justification = "Dispose takes it out of the field first.")]
    private Socket? _socket;

    /// <summary>Sends a probe, and returns whether the server's machine has refused an earlier one.</summary>
    public bool IsRefused()
    {
        try
        {
            var socket = _socket;
            if (socket is null)
            {
                _socket = socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
                socket.Connect(server);
            }

            // Linux and macOS report the refusal as the first error, and Windows as the second.
            socket.Receive(stackalloc byte[1], SocketFlags.None, out var error);
            socket.Send([0], SocketFlags.None, out _);
            return error is SocketError.ConnectionRefused or SocketError.ConnectionReset;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // There's no route now. The next probe gets a new socket.
            Dispose();
            return false;
        }
    }

    /// <summary>Closes the socket. A later probe opens another.</summary>
    public void Dispose() => Interlocked.Exchange(ref _socket, null)?.Dispose();
}
