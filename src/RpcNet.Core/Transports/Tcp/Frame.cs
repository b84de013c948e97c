using RpcNet.Framing;

namespace RpcNet.Transports.Tcp;

/// <summary>The first byte of a frame.</summary>
internal enum FrameKind : byte
{
    /// <summary>Stream id, length, and that many bytes after the frame's header.</summary>
    Data,

    /// <summary>The same. The stream has no more bytes after these.</summary>
    LastData,

    /// <summary>Stream id, code: the sender gave up this direction of the stream.</summary>
    Reset,

    /// <summary>Stream id, code: the receiver wants no more data. The sender answers with a reset, unless it has sent its last data.</summary>
    StopSending,

    /// <summary>Stream id: all data has arrived.</summary>
    AllReceived,

    /// <summary>Stream id, number of further bytes that the peer can send.</summary>
    StreamCredit,

    /// <summary>Number of further bidirectional streams that the peer can open.</summary>
    BidirectionalStreams,

    /// <summary>Number of further unidirectional streams that the peer can open.</summary>
    UnidirectionalStreams,

    /// <summary>Asks for a <see cref="Pong"/>.</summary>
    Ping,

    /// <summary>Says that this side is alive. It has no answer.</summary>
    Pong,

    /// <summary>Code: the application closed the connection.</summary>
    Close,

    /// <summary>One of <see cref="Failure"/>: the engine ended the connection or refused it.</summary>
    Fail,

    /// <summary>Length of the <see cref="PeerSettings"/> that follow. The first frame of each side, and only that.</summary>
    Settings,

    /// <summary>Number of bytes of the connection that this side has received. Only if both sides can continue it.</summary>
    Acknowledge,
}

/// <summary>A frame without the bytes that may follow it: its kind and up to two variable-length integers.</summary>
internal readonly record struct Frame(FrameKind Kind, long First = 0, long Second = 0)
{
    public const int MaxSize = 1 + (2 * VarInt.MaxLength);

    /// <summary>Reads a frame. Returns its size, or 0 if it isn't complete.</summary>
    /// <exception cref="TransportException"><see cref="TransportError.ProtocolViolation"/>: there's no such kind.</exception>
    public static int TryRead(ReadOnlySpan<byte> source, out Frame frame)
    {
        frame = default;
        if (source.IsEmpty)
        {
            return 0;
        }

        var kind = (FrameKind)source[0];
        var fields = FieldsOf(kind);
        if (fields < 0)
        {
            throw new TransportException(TransportError.ProtocolViolation, $"The peer sent an unknown frame ({source[0]}).");
        }

        var size = 1;
        Span<long> values = [0, 0];
        for (var i = 0; i < fields; i++)
        {
            var length = VarInt.TryRead(source[size..], out values[i]);
            if (length == 0)
            {
                return 0;
            }

            size += length;
        }

        frame = new Frame(kind, values[0], values[1]);
        return size;
    }

    /// <summary>Reads a frame of a handshake and no byte beyond it, and returns its field.</summary>
    /// <exception cref="TransportException">The peer refuses the connection, or sent another kind of frame.</exception>
    public static async Task<long> ReceiveAsync(Stream stream, FrameKind kind, CancellationToken cancellationToken)
    {
        var bytes = new byte[MaxSize];
        var count = 0;
        Frame frame;
        while (TryRead(bytes.AsSpan(0, count), out frame) == 0)
        {
            await stream.ReadExactlyAsync(bytes.AsMemory(count++, 1), cancellationToken).ConfigureAwait(false);
        }

        if (frame.Kind == FrameKind.Fail)
        {
            throw Failures.FromPeer(frame.First);
        }

        return frame.Kind == kind ? frame.First : throw Failures.Violation($"its first frame was {frame.Kind}");
    }

    /// <summary>Sends a frame of a handshake.</summary>
    public ValueTask SendAsync(Stream stream, CancellationToken cancellationToken)
    {
        var bytes = new byte[MaxSize];
        return stream.WriteAsync(bytes.AsMemory(0, Write(bytes)), cancellationToken);
    }

    /// <summary>Writes the frame and returns its size.</summary>
    public int Write(Span<byte> target)
    {
        target[0] = (byte)Kind;
        var size = 1;
        var fields = FieldsOf(Kind);
        if (fields > 0)
        {
            size += VarInt.Write(target[size..], First);
        }

        if (fields > 1)
        {
            size += VarInt.Write(target[size..], Second);
        }

        return size;
    }

    private static int FieldsOf(FrameKind kind) => kind switch
    {
        FrameKind.Data or FrameKind.LastData or FrameKind.Reset or FrameKind.StopSending or FrameKind.StreamCredit => 2,
        FrameKind.AllReceived or FrameKind.BidirectionalStreams or FrameKind.UnidirectionalStreams => 1,
        FrameKind.Close or FrameKind.Fail or FrameKind.Settings or FrameKind.Acknowledge => 1,
        FrameKind.Ping or FrameKind.Pong => 0,
        _ => -1,
    };
}
