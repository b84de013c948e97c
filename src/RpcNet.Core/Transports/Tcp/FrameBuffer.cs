namespace RpcNet.Transports.Tcp;

/// <summary>Frames that are sent together. It has memory only while it isn't empty.</summary>
internal sealed class FrameBuffer
{
    public const int Capacity = 64 * 1024;

    private byte[]? _bytes;
    private int _count;

    public bool IsEmpty => _count == 0;

    public int Room => Capacity - _count;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _count);

    public void Add(in Frame frame)
    {
        _bytes ??= BufferPool.Rent(Capacity);
        _count += frame.Write(_bytes.AsSpan(_count));
    }

    public void AddData(long streamId, ReadOnlySpan<byte> data, bool isLast)
    {
        Add(new Frame(isLast ? FrameKind.LastData : FrameKind.Data, streamId, data.Length));
        data.CopyTo(_bytes.AsSpan(_count));
        _count += data.Length;
    }

    /// <summary>Adds a frame with the first bytes of a queue, and removes them there.</summary>
    public void AddData(long streamId, ref ByteQueue data, int count, bool isLast)
    {
        Add(new Frame(isLast ? FrameKind.LastData : FrameKind.Data, streamId, count));
        _count += data.Take(_bytes.AsSpan(_count, count));
    }

    public void Clear()
    {
        _count = 0;
        if (_bytes is { } bytes)
        {
            _bytes = null;
            BufferPool.Return(bytes);
        }
    }
}
