using System.Buffers;
using System.Runtime.InteropServices;
using RpcNet.Memory;
using RpcNet.Messages;

namespace RpcNet.Framing;

/// <summary>A buffer that grows as needed. Its memory comes from the pool when it's first used. Not thread-safe.</summary>
internal sealed class PooledBufferWriter(int initialCapacity = 1024) : IBufferWriter<byte>, IOmitsNames, IDisposable
{
    private byte[] _buffer = [];
    private int _count;

    /// <summary>Null unless <see cref="TryWrite"/> is running.</summary>
    private int? _payloadStart;
    private bool _omitsNames;
    private OmittedNames? _omitted;

    /// <summary>The smallest size to rent.</summary>
    public int InitialCapacity { get; set; } = initialCapacity;

    /// <summary>A power of two. Larger buffers aren't pooled.</summary>
    /// <remarks>The default fits each message within the default limit, with its headers.</remarks>
    public int MaxPooledBytes { get; init; } = 8 << 20;

    /// <summary>Where the memory counts; null for a buffer that isn't held while anything waits.</summary>
    public MemoryCounter? Memory { get; init; }

    public int Count => _count;

    /// <summary>Memory in use.</summary>
    public int Capacity => _buffer.Length;

    public ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, _count);

    public ReadOnlySpan<byte> WrittenSpan => _buffer.AsSpan(0, _count);

    /// <summary>The bytes written so far, to change them in place.</summary>
    public Span<byte> Written => _buffer.AsSpan(0, _count);

    /// <summary>Returns a writer that shows the start of another owner's array. Disposing it leaves the array alone.</summary>
    public static PooledBufferWriter Borrow(ReadOnlyMemory<byte> bytes) => MemoryMarshal.TryGetArray(bytes, out var segment) && segment.Offset == 0
        ? new() { _buffer = segment.Array!, _count = segment.Count, MaxPooledBytes = 0 }
        : throw new ArgumentException("The bytes don't begin an array.", nameof(bytes));

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(_buffer.Length - _count), nameof(count));
        _count += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _buffer.AsMemory(_count);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _buffer.AsSpan(_count);
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        // Unlike GetSpan(0), writing nothing to a full buffer must not allocate: callers rely on room that they reserved.
        if (bytes.Length > _buffer.Length - _count)
        {
            EnsureCapacity(bytes.Length);
        }

        bytes.CopyTo(_buffer.AsSpan(_count));
        _count += bytes.Length;
    }

    /// <summary>Appends a payload. Returns false, and appends nothing, if it has stopped because the payload is too large.</summary>
    /// <param name="names">The names that the payload lacks, if any.</param>
    public bool TryWrite<T>(
        RpcMarshaller<T> marshaller, IRpcSerializer serializer, in T value, int maxBytes, bool omitsNames, out OmittedNames? names)
    {
        using var limit = new SizeLimit(maxBytes);
        _payloadStart = _count;
        _omitsNames = omitsNames;
        names = null;
        try
        {
            marshaller.Write(serializer, this, value);
            names = _omitted?.Entries.Count > 0 ? _omitted : null;
        }
        catch (Exception) when (SizeLimit.IsPassed)
        {
            // The exception is the limit's own, in whatever the serializer has wrapped it.
        }
        finally
        {
            if (SizeLimit.IsPassed)
            {
                _count = _payloadStart.Value;
            }

            _payloadStart = null;
            _omitsNames = false;
            _omitted = null;
        }

        return !SizeLimit.IsPassed;
    }

    OmittedNames? IOmitsNames.BeginOmitting() => _omitsNames ? _omitted ??= new() : null;

    public void Truncate(int count) => _count = count;

    public void Clear() => _count = 0;

    /// <summary>Moves the content and its memory to a new writer. This one is empty afterwards.</summary>
    public PooledBufferWriter Detach(MemoryCounter? memory = null)
    {
        var other = new PooledBufferWriter { _buffer = _buffer, _count = _count, MaxPooledBytes = MaxPooledBytes, Memory = memory };
        Memory?.Add(-_buffer.Length);
        memory?.Add(_buffer.Length);
        (_buffer, _count) = ([], 0);
        return other;
    }

    /// <summary>Clears the buffer. Returns its memory to the pool if it's larger than <paramref name="keep"/> bytes.</summary>
    public void Reset(int keep)
    {
        _count = 0;
        if (_buffer.Length > keep)
        {
            Dispose();
        }
    }

    /// <summary>Returns the memory to the pool. The writer can still be used afterwards.</summary>
    public void Dispose()
    {
        Replace([]);
        _count = 0;
    }

    private void EnsureCapacity(int sizeHint)
    {
        var needed = checked(_count + Math.Max(sizeHint, 1));
        if (needed <= _buffer.Length)
        {
            return;
        }

        if (_payloadStart is { } start)
        {
            SizeLimit.Check(_count - start, sizeHint);
        }

        var size = Math.Max(Math.Max(needed, InitialCapacity), (int)Math.Min(_buffer.Length * 2L, Array.MaxLength));
        var larger = size <= MaxPooledBytes ? BufferPool.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
        _buffer.AsSpan(0, _count).CopyTo(larger);
        Replace(larger);
    }

    private void Replace(byte[] other)
    {
        if (_buffer.Length > 0 && _buffer.Length <= MaxPooledBytes)
        {
            BufferPool.Return(_buffer);
        }

        Memory?.Add(other.Length - _buffer.Length);
        _buffer = other;
    }
}
