using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Maps a listener's packets to its shards, by the first byte of the destination's connection ID. A client's first ID is random and
/// picks the shard. All later IDs lead to the same shard, whatever address the client has by then.
/// </summary>
internal static class PacketSteering
{
    // RFC 8999 section 5.
    private const byte LongHeaderBit = 0x80;
    private const int IdInLongHeader = 6;
    private const int IdInShortHeader = 1;

    // Operations of classic BPF, from linux/bpf_common.h.
    private const ushort LoadByte = 0x30;
    private const ushort Modulo = 0x94;
    private const ushort Jump = 0x05;
    private const ushort JumpIfBitSet = 0x45;
    private const ushort ReturnResult = 0x16;

    /// <summary>Returns the shard of any datagram.</summary>
    public static int ShardOf(ReadOnlySpan<byte> packet, int shards)
    {
        if (packet.Length <= IdInLongHeader)
        {
            return 0;
        }

        return packet[(packet[0] & LongHeaderBit) == 0 ? IdInShortHeader : IdInLongHeader] % shards;
    }

    /// <summary>Changes the first byte of a new connection ID, so that it leads to the shard.</summary>
    public static byte Mark(byte random, int shard, int shards)
    {
        var marked = random - (random % shards) + shard;
        return (byte)(marked > byte.MaxValue ? marked - shards : marked);
    }

    /// <summary>Returns a program for the kernel that computes <see cref="ShardOf"/>, as the index of a socket.</summary>
    public static FilterInstruction[] Compile(int shards) =>
    [
        new(LoadByte, 0),
        new(JumpIfBitSet, LongHeaderBit, skipIfFalse: 2),
        new(LoadByte, IdInLongHeader),
        new(Jump, 1),
        new(LoadByte, IdInShortHeader),
        new(Modulo, shards),
        new(ReturnResult, 0),
    ];
}
