using RpcNet.Framing;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Finds STOP_SENDING frames in a decrypted QUIC packet (RFC 9000 section 19). A malformed frame ends the scan, and libngtcp2 then handles
/// the error. Only for libraries before 1.24, which don't report the frame. They end the connection at any other frame.
/// </summary>
internal static class StopSendingScanner
{
    public static void Scan(ReadOnlySpan<byte> frames, List<(long StreamId, long Code)> found)
    {
        var canContinue = true;
        while (canContinue && !frames.IsEmpty)
        {
            var type = frames[0];
            frames = frames[1..];
            canContinue = type switch
            {
                0x00 or 0x01 or 0x1e => true, // PADDING, PING, HANDSHAKE_DONE
                0x02 or 0x03 => SkipAck(ref frames, withEcn: type == 0x03),
                0x04 => Skip(ref frames, 3), // RESET_STREAM
                0x05 => ReadStopSending(ref frames, found),
                0x06 => Skip(ref frames, 1) && SkipBytes(ref frames), // CRYPTO
                0x07 => SkipBytes(ref frames), // NEW_TOKEN
                >= 0x08 and <= 0x0f => // STREAM; without the length bit it fills the packet
                    (type & 2) != 0 && Skip(ref frames, (type & 4) != 0 ? 2 : 1) && SkipBytes(ref frames),
                0x10 => Skip(ref frames, 1), // MAX_DATA
                0x11 => Skip(ref frames, 2), // MAX_STREAM_DATA
                0x12 or 0x13 => Skip(ref frames, 1), // MAX_STREAMS
                0x14 => Skip(ref frames, 1), // DATA_BLOCKED
                0x15 => Skip(ref frames, 2), // STREAM_DATA_BLOCKED
                0x16 or 0x17 => Skip(ref frames, 1), // STREAMS_BLOCKED
                0x18 => // NEW_CONNECTION_ID: two numbers, a length byte, the ID and a 16-byte token
                    Skip(ref frames, 2) && !frames.IsEmpty && Advance(ref frames, 17 + frames[0]),
                0x19 => Skip(ref frames, 1), // RETIRE_CONNECTION_ID
                0x1a or 0x1b => Advance(ref frames, 8), // PATH_CHALLENGE, PATH_RESPONSE
                _ => false,
            };
        }
    }

    private static bool ReadStopSending(ref ReadOnlySpan<byte> frames, List<(long StreamId, long Code)> found)
    {
        if (!Read(ref frames, out var id) || !Read(ref frames, out var code))
        {
            return false;
        }

        found.Add((id, code));
        return true;
    }

    private static bool SkipAck(ref ReadOnlySpan<byte> frames, bool withEcn)
    {
        // The largest packet, the delay, the count of ranges, the first range, then two numbers for each range.
        return Skip(ref frames, 2) && Read(ref frames, out var ranges) && Skip(ref frames, 1)
            && Skip(ref frames, 2 * ranges) && (!withEcn || Skip(ref frames, 3));
    }

    private static bool Skip(ref ReadOnlySpan<byte> frames, long numbers)
    {
        for (; numbers > 0; numbers--)
        {
            if (!Read(ref frames, out _))
            {
                return false;
            }
        }

        return true;
    }

    private static bool SkipBytes(ref ReadOnlySpan<byte> frames) =>
        Read(ref frames, out var length) && Advance(ref frames, length);

    private static bool Advance(ref ReadOnlySpan<byte> frames, long length)
    {
        if (length > frames.Length)
        {
            return false;
        }

        frames = frames[(int)length..];
        return true;
    }

    // A variable-length integer (RFC 9000 section 16).
    private static bool Read(ref ReadOnlySpan<byte> frames, out long value)
    {
        var length = VarInt.TryRead(frames, out value);
        frames = frames[length..];
        return length > 0;
    }
}
