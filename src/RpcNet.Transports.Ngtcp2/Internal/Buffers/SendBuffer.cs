using System.Diagnostics;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Buffers;

/// <summary>
/// The data that the application has written to a stream and the peer hasn't acknowledged. It stays at its address until then, since
/// libngtcp2 reads it again when a packet is lost. Guarded by the stream's lock; only the I/O thread changes the sent position.
/// </summary>
internal unsafe struct SendBuffer
{
    /// <summary>The largest number of chunks that the data of one packet is in.</summary>
    // libngtcp2 before 1.20 leaks a STREAM frame of more than 4 chunks if it is lost and a part of its data is acknowledged before it is
    // sent again: it then takes the frame for one from its pool. (Fixed by its commit 17d5b7a0.)
    public const int MaxVectors = 4;

    /// <summary>The largest UDP payload that <see cref="MaxVectors"/> chunks suffice for, wherever in a chunk the data begins.</summary>
    public const int MaxPayload = (MaxVectors - 1) * Chunk.Size;

    private Chunk? _first;
    private Chunk? _last;
    private Chunk? _sending;
    private int _sendingPosition;

    /// <summary>The number of bytes written by the application.</summary>
    public long Written { get; private set; }

    /// <summary>The number of bytes passed to libngtcp2.</summary>
    public long Sent { get; private set; }

    /// <summary>The number of bytes acknowledged by the peer.</summary>
    public long Acknowledged { get; private set; }

    public readonly long Buffered => Written - Acknowledged;

    public readonly bool HasUnsent => Written > Sent;

    /// <exception cref="OutOfMemoryException">The buffer is intact, and has a first part of the data.</exception>
    public void Append(ReadOnlySpan<byte> data, ChunkAccount pool)
    {
        while (!data.IsEmpty)
        {
            if (_last is null || _last.Filled == Chunk.Size)
            {
                var chunk = pool.Rent();
                if (_last is null)
                {
                    _first = chunk;
                }
                else
                {
                    _last.Next = chunk;
                }

                _last = chunk;
                if (_sending is null)
                {
                    _sending = chunk;
                    _sendingPosition = 0;
                }
            }

            var count = Math.Min(data.Length, Chunk.Size - _last.Filled);
            data[..count].CopyTo(_last.Free);
            _last.Filled += count;
            Written += count;
            data = data[count..];
        }
    }

    /// <summary>
    /// Points <paramref name="vectors"/> at the next unsent data, at most <paramref name="limit"/> bytes. <paramref name="all"/> tells
    /// whether that is all there is.
    /// </summary>
    public readonly int Gather(Span<NgVec> vectors, int limit, out bool all)
    {
        var count = 0;
        var chunk = _sending;
        var position = _sendingPosition;
        var left = Written - Sent;
        while (left > 0 && limit > 0 && count < vectors.Length)
        {
            var length = Math.Min(chunk!.Filled - position, limit);
            if (length > 0)
            {
                vectors[count++] = new NgVec { Base = chunk.Data + position, Len = (nuint)length };
                left -= length;
                limit -= length;
            }

            chunk = chunk.Next;
            position = 0;
        }

        all = left == 0;
        return count;
    }

    public void MarkSent(long count)
    {
        Sent += count;
        while (count > 0)
        {
            var step = (int)Math.Min(count, _sending!.Filled - _sendingPosition);
            _sendingPosition += step;
            count -= step;
            if (_sendingPosition == Chunk.Size)
            {
                _sending = _sending.Next;
                _sendingPosition = 0;
            }
        }
    }

    public void Acknowledge(long count, ChunkAccount pool)
    {
        Acknowledged += count;
        while (count > 0)
        {
            var chunk = _first!;
            var step = (int)Math.Min(count, chunk.Filled - chunk.Taken);
            chunk.Taken += step;
            count -= step;
            // The last chunk is returned too once the buffer is empty, although there is space left in it.
            if (chunk.Taken == chunk.Filled && (chunk.Filled == Chunk.Size || Buffered == 0))
            {
                _first = chunk.Next;
                if (_last == chunk)
                {
                    _last = null;
                }

                if (_sending == chunk)
                {
                    _sending = _first;
                    _sendingPosition = 0;
                }

                pool.Return(chunk);
            }
        }
    }

    /// <summary>Frees all data. Only once libngtcp2 has forgotten the stream.</summary>
    public void Clear(ChunkAccount pool)
    {
        for (var chunk = _first; chunk is not null;)
        {
            var next = chunk.Next;
            pool.Return(chunk);
            chunk = next;
        }

        _first = _last = _sending = null;
        Sent = Acknowledged = Written;
    }
}
