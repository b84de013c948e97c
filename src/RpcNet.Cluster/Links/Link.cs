using System.Buffers.Binary;
using RpcNet.Transports;

namespace RpcNet.Cluster.Links;

/// <summary>A bidirectional stream between two members. Each frame has its length in front, as four bytes, the lowest first.</summary>
/// <remarks>One read and one write at a time. A reader ignores what follows the fields that it knows.</remarks>
/// <param name="stream">Disposed with this object.</param>
/// <param name="connection">Released with this object; null for a stream that the peer opened.</param>
internal sealed class Link(ITransportStream stream, LinkConnection? connection = null) : IAsyncDisposable
{
    public const int HeaderBytes = sizeof(int);
    public const int MaxFrameBytes = (1024 * 1024) + 1024;

    private const int BatchBytes = 16 * 1024;

    private byte[] _buffer = new byte[256];
    private int _start;
    private int _end;

    public int FrameLimit { get; init; } = MaxFrameBytes;

    /// <summary>Whether the network, the peer or a lack of memory for a frame caused an exception.</summary>
    public static bool IsFailure(Exception e) =>
        e is TransportException or IOException or InvalidDataException or FormatException or OverflowException
            or OperationCanceledException or ObjectDisposedException or OutOfMemoryException;

    /// <summary>Awaits work that ends when its stream or connection does.</summary>
    public static async Task IgnoreFailureAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailure(e))
        {
            // The connection's owner handles the failure.
        }
    }

    /// <summary>Whether a frame has further fields.</summary>
    public static bool HasMore(BinaryReader fields) => fields.BaseStream.Position < fields.BaseStream.Length;

    /// <summary>Reads a frame, or returns null at the end of the stream.</summary>
    public async ValueTask<byte[]?> ReadAsync(CancellationToken cancellationToken)
    {
        while (_end - _start < HeaderBytes)
        {
            // A full buffer means that frames come faster than one read takes them.
            var next = _end == _buffer.Length && _end < BatchBytes ? new byte[BatchBytes] : _buffer;
            _buffer.AsSpan(_start.._end).CopyTo(next);
            (_buffer, _start, _end) = (next, 0, _end - _start);
            var read = await stream.ReadAsync(_buffer.AsMemory(_end), cancellationToken).ConfigureAwait(false);
            if (read == 0)
            {
                return _end == 0 ? null : throw new EndOfStreamException();
            }

            _end += read;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start));
        var frame = length >= 0 && length <= FrameLimit ? new byte[length] : throw new InvalidDataException($"A frame has {length} bytes.");
        var filled = Math.Min(length, _end - _start - HeaderBytes);
        _buffer.AsSpan(_start + HeaderBytes, filled).CopyTo(frame);
        _start += HeaderBytes + filled;
        while (filled < length)
        {
            var read = await stream.ReadAsync(frame.AsMemory(filled), cancellationToken).ConfigureAwait(false);
            filled += read > 0 ? read : throw new EndOfStreamException();
        }

        return frame;
    }

    /// <summary>Reads a frame of fields, or returns null at the end of the stream.</summary>
    public async ValueTask<BinaryReader?> ReadFieldsAsync(CancellationToken cancellationToken) =>
        await ReadAsync(cancellationToken).ConfigureAwait(false) is { } frame ? new BinaryReader(new MemoryStream(frame)) : null;

    /// <summary>Writes one frame of fields.</summary>
    public ValueTask WriteFieldsAsync(Action<BinaryWriter> write, bool isLast, CancellationToken cancellationToken)
    {
        var frame = new MemoryStream();
        using var writer = new BinaryWriter(frame);
        writer.Write(0);
        write(writer);
        BinaryPrimitives.WriteInt32LittleEndian(frame.GetBuffer(), (int)frame.Length - HeaderBytes);
        return stream.WriteAsync(frame.ToArray(), isLast, cancellationToken);
    }

    /// <summary>Writes frames that have their lengths in front already.</summary>
    public ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken) => stream.WriteAsync(frames, endStream: false, cancellationToken);

    /// <summary>Ends this side's frames. Without this, disposing the link is an error for the peer.</summary>
    public ValueTask EndAsync(CancellationToken cancellationToken) => stream.WriteAsync(default, endStream: true, cancellationToken);

    /// <summary>The peer doesn't answer, so the next link gets another connection.</summary>
    public void Doubt() => connection?.Retire();

    public async ValueTask DisposeAsync()
    {
        await stream.DisposeAsync().ConfigureAwait(false);
        connection?.Leave();
    }
}
