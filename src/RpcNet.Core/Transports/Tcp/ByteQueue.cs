using RpcNet.Memory;

namespace RpcNet.Transports.Tcp;

/// <summary>Bytes in pooled segments. All segments but the last one are full, however small the parts were that came in.</summary>
/// <remarks>
/// A mutable struct, so that it costs a stream no object. Keep it in a field that isn't readonly, and pass it by
/// reference.
/// </remarks>
internal struct ByteQueue(MemoryAccount memory)
{
    private const int SmallestSegment = 1024;

    private readonly Queue<byte[]> _segments = [];
    private byte[]? _last;
    private int _endOfLast;
    private int _startOfFirst;

    public int Count { get; private set; }

    /// <exception cref="OutOfMemoryException">The queue has only a first part of the bytes.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_last is null || _endOfLast == _last.Length)
            {
                _segments.EnsureCapacity(_segments.Count + 1);
                _last = memory.Rent(Math.Clamp(bytes.Length, SmallestSegment, BufferPool.MaxSmallBytes));
                _endOfLast = 0;
                _segments.Enqueue(_last);
            }

            var count = Math.Min(bytes.Length, _last.Length - _endOfLast);
            bytes[..count].CopyTo(_last.AsSpan(_endOfLast));
            _endOfLast += count;
            Count += count;
            bytes = bytes[count..];
        }
    }

    /// <summary>Copies as many bytes as follow an offset and the target has room for.</summary>
    public readonly int Peek(int offset, Span<byte> target)
    {
        target = target[..Math.Min(target.Length, Count - offset)];
        var start = _startOfFirst + offset;
        var copied = 0;
        foreach (var segment in _segments)
        {
            var count = Math.Clamp(segment.Length - start, 0, target.Length - copied);
            segment.AsSpan(Math.Min(start, segment.Length), count).CopyTo(target[copied..]);
            copied += count;
            start = Math.Max(0, start - segment.Length);
            if (copied == target.Length)
            {
                break;
            }
        }

        return copied;
    }

    /// <summary>Removes the first bytes.</summary>
    public void Skip(int count)
    {
        if (count == Count)
        {
            Clear();
            return;
        }

        Count -= count;
        var start = _startOfFirst + count;
        while (start >= _segments.Peek().Length)
        {
            start -= _segments.Peek().Length;
            RemoveFirst();
        }

        _startOfFirst = start;
    }

    /// <summary>Moves a few remaining bytes from a large segment to a small one.</summary>
    /// <exception cref="OutOfMemoryException">The queue is unchanged.</exception>
    public void Shrink()
    {
        if (Count <= SmallestSegment && _last is { Length: > SmallestSegment })
        {
            var small = memory.Rent(SmallestSegment);
            _endOfLast = Take(small);
            Count = _endOfLast;
            _last = small;
            _segments.Enqueue(small);
        }
    }

    /// <summary>Moves as many bytes as there are and the target has room for.</summary>
    public int Take(Span<byte> target)
    {
        var taken = 0;
        while (taken < target.Length && _segments.TryPeek(out var first))
        {
            var end = first == _last ? _endOfLast : first.Length;
            var count = Math.Min(target.Length - taken, end - _startOfFirst);
            first.AsSpan(_startOfFirst, count).CopyTo(target[taken..]);
            taken += count;
            _startOfFirst += count;
            if (_startOfFirst == end)
            {
                RemoveFirst();
            }
        }

        Count -= taken;
        return taken;
    }

    public void Clear()
    {
        while (_segments.Count > 0)
        {
            RemoveFirst();
        }

        Count = 0;
    }

    private void RemoveFirst()
    {
        var first = _segments.Dequeue();
        _startOfFirst = 0;
        if (first == _last)
        {
            _last = null;
        }

        memory.Return(first);
    }
}
