using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Reads a batch of datagrams from a socket, and passes their packets to the socket's sink. It owns the native buffers
/// of one batch, which all sockets of a loop share. Guarded by the loop's lock.
/// </summary>
internal sealed unsafe class DatagramReceiver
{
    private const int Batch = 8;
    private const int MessageBuffer = 65536;
    private const int ControlBuffer = 128;

    private readonly byte* _data = (byte*)NativeMemory.Alloc(Batch * MessageBuffer);
    private readonly byte* _control = (byte*)NativeMemory.AllocZeroed(Batch * ControlBuffer);
    private readonly SockAddr* _names = (SockAddr*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(SockAddr));
    private readonly MMsgHdr* _messages = (MMsgHdr*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(MMsgHdr));
    private readonly IoVec* _vectors = (IoVec*)NativeMemory.AllocZeroed(Batch, (nuint)sizeof(IoVec));

    // Sets the fields that receiving doesn't change.
    public DatagramReceiver()
    {
        for (var i = 0; i < Batch; i++)
        {
            _vectors[i] = new IoVec { IovBase = _data + (i * MessageBuffer), IovLen = MessageBuffer };
            _messages[i].Hdr = new MsgHdr { MsgIov = _vectors + i, MsgIovLen = 1, MsgControl = _control + (i * ControlBuffer) };
        }
    }

    /// <summary>Reads a batch for <see cref="Deliver"/>, without waiting. Reports an error to the socket's sink.</summary>
    /// <returns>The number of datagrams, or −1 if there is none.</returns>
    public int Receive(UdpSocket socket)
    {
        for (var i = 0; i < Batch; i++)
        {
            ref var header = ref _messages[i].Hdr;
            header.MsgName = socket.IsConnected ? null : (byte*)(_names + i);
            header.MsgNameLen = socket.IsConnected ? 0 : (uint)SockAddr.Capacity;
            header.MsgControlLen = ControlBuffer;
        }

        var count = LibC.RecvMMsg(socket.Fd, _messages, Batch, 0, null);
        if (count < 0 && Marshal.GetLastPInvokeError() is var error and not (LibC.ErrNo_Again or LibC.ErrNo_Intr))
        {
            try
            {
                socket.Sink.OnSocketError(error);
            }
            catch (OutOfMemoryException)
            {
                // The next packet causes the error again.
            }
        }

        return count;
    }

    /// <summary>Passes on the batch that <see cref="Receive"/> has read. Stops if the sink closes the socket.</summary>
    public void Deliver(UdpSocket socket, int count)
    {
        for (var i = 0; i < count && socket.Fd >= 0; i++)
        {
            DeliverDatagram(socket, i);
        }
    }

    public void Free()
    {
        NativeMemory.Free(_data);
        NativeMemory.Free(_control);
        NativeMemory.Free(_names);
        NativeMemory.Free(_messages);
        NativeMemory.Free(_vectors);
    }

    private void DeliverDatagram(UdpSocket socket, int index)
    {
        var length = (int)_messages[index].Len;
        var segment = length;
        byte ecn = 0;
        SockAddr arrived;
        scoped ref readonly var local = ref socket.Local;
        ref var header = ref _messages[index].Hdr;
        var end = header.MsgControl + header.MsgControlLen;
        for (var at = header.MsgControl; at + sizeof(CMsgHdr) <= end;)
        {
            var control = (CMsgHdr*)at;
            var value = at + sizeof(CMsgHdr);
            switch ((control->Level, control->Type))
            {
                case (LibC.SolUdp, LibC.UdpGro):
                    segment = *(int*)value;
                    break;
                case (LibC.IpProtoIp, LibC.IpTos):
                case (LibC.IpProtoIpv6, LibC.Ipv6TClass):
                    ecn = (byte)(*value & 3);
                    break;
                case (LibC.IpProtoIp, LibC.IpPktInfo):
                    arrived = local.WithAddress(new ReadOnlySpan<byte>(value + 8, 4));
                    local = ref arrived;
                    break;
                case (LibC.IpProtoIpv6, LibC.Ipv6PktInfo):
                    arrived = local.WithAddress(new ReadOnlySpan<byte>(value, 16));
                    local = ref arrived;
                    break;
                default:
                    break;
            }

            at += ((int)control->Len + 7) & ~7;
            if (control->Len < (nuint)sizeof(CMsgHdr))
            {
                break;
            }
        }

        ref var remote = ref _names[index];
        remote.Length = header.MsgNameLen;
        if (segment <= 0)
        {
            segment = length;
        }

        var data = _data + (index * MessageBuffer);
        for (var offset = 0; offset < length && socket.Fd >= 0; offset += segment)
        {
            try
            {
                socket.Sink.OnPacket(socket, in local, in remote, ecn, data + offset, Math.Min(segment, length - offset));
            }
            catch (OutOfMemoryException)
            {
                // The packet hasn't reached a connection. It's lost, and the peer sends its content again.
            }
        }
    }
}
