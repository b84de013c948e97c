using System.Numerics;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The packet by which this side closed the connection. It is sent again when late packets arrive, ever more rarely, so that two closing
/// sides don't keep each other busy (RFC 9000 section 10.2.1). I/O thread only.
/// </summary>
internal sealed unsafe class ClosePacket
{
    private readonly byte[] _packet;
    private readonly ConnectionPath _path;
    private uint _latePackets;

    private ClosePacket(ReadOnlySpan<byte> packet, ConnectionPath path)
    {
        StreamMemory.OnAllocating(packet.Length);
        _packet = packet.ToArray();
        _path = path;
    }

    /// <summary>Has libngtcp2 close the connection and write the packet.</summary>
    /// <returns>Null before the first keys: then the peer can't be told.</returns>
    public static ClosePacket? Write(Connection connection, NgConnectionCloseError* error)
    {
        var (loop, path) = (connection.Loop, connection.Path);
        SockAddr local = path.Local, remote = path.Remote;
        var addresses = ConnectionPath.Of(&local, &remote);
        NgPacketInfo info;
        var written = NgApi.WriteConnectionClose(
            connection.Native.Handle, &addresses, NgApi.PacketInfoVersion, &info, loop.SendBuffer, (nuint)connection.MaxPayload, error,
            connection.Native.Clock.Now);
        if (written <= 0)
        {
            return null;
        }

        path.Set(in local, in remote);
        return new ClosePacket(new ReadOnlySpan<byte>(loop.SendBuffer, (int)written), path);
    }

    public void Send()
    {
        SockAddr local = _path.Local, remote = _path.Remote;
        fixed (byte* packet = _packet)
        {
            _path.Socket.Send(packet, _packet.Length, _packet.Length, 0, &remote, &local);
        }
    }

    /// <summary>A packet arrived after the close.</summary>
    public void OnLatePacket()
    {
        if (BitOperations.IsPow2(++_latePackets))
        {
            Send();
        }
    }
}
