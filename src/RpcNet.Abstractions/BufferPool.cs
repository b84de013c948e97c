using System.Buffers;
using System.Collections.Concurrent;

namespace RpcNet;

/// <summary>The source of RpcNet's buffers. Small ones come from the shared array pool. Thread-safe.</summary>
internal static class BufferPool
{
    /// <summary>The buffers that the calls of a connection share are at most this large, unless a lane is backed up.</summary>
    public const int MaxSmallBytes = 64 << 10;

    private const int SpareCount = 8;

    /// <summary>Stand in when a small buffer can't be allocated, because that would fail a whole connection.</summary>
    private static readonly ConcurrentQueue<byte[]> s_spares =
        new(Enumerable.Range(0, SpareCount).Select(static _ => GC.AllocateUninitializedArray<byte>(MaxSmallBytes)));

    /// <summary>Created early, because a type whose initializer has run out of memory stays unusable.</summary>
    private static readonly LargeBuffers s_large = LargeBuffers.Shared;

    private static int s_missingSpares;

    /// <summary>Gets the size of each buffer before it's rented or allocated. Tests throw from it.</summary>
    public static Action<int>? Allocating { get; set; }

    /// <summary>Tests turn this off to see what happens when the spares are used up.</summary>
    public static bool UsesSpares { get; set; } = true;

    /// <summary>Returns a buffer of at least that size. A buffer that is never returned is simply collected.</summary>
    public static byte[] Rent(int size)
    {
        try
        {
            Allocating?.Invoke(size);
            return size <= MaxSmallBytes ? ArrayPool<byte>.Shared.Rent(size) : s_large.Rent(size);
        }
        catch (OutOfMemoryException)
        {
            s_large.Clear();
            if (size > MaxSmallBytes || !UsesSpares || !s_spares.TryDequeue(out var spare))
            {
                throw;
            }

            Interlocked.Increment(ref s_missingSpares);
            return spare;
        }
    }

    public static void Return(byte[] buffer)
    {
        if (buffer.Length > MaxSmallBytes)
        {
            s_large.Return(buffer);
        }
        else if (buffer.Length == MaxSmallBytes && Volatile.Read(ref s_missingSpares) > 0)
        {
            Interlocked.Decrement(ref s_missingSpares);
            s_spares.Enqueue(buffer);
        }
        else
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
