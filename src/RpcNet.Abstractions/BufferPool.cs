using System.Buffers;

namespace RpcNet;

/// <summary>The source of RpcNet's buffers. Small ones come from the shared array pool. Thread-safe.</summary>
internal static class BufferPool
{
    /// <summary>The buffers that the calls of a connection share are at most this large, unless a lane is backed up.</summary>
    public const int MaxSmallBytes = 64 << 10;

    /// <summary>Created early, because a type whose initializer has run out of memory stays unusable.</summary>
    private static readonly LargeBuffers s_large = LargeBuffers.Shared;

    /// <summary>Gets the size of each buffer before it's rented or allocated. Tests throw from it.</summary>
    public static Action<int>? Allocating { get; set; }

    /// <summary>Returns a buffer of at least that size. A buffer that is never returned is simply collected.</summary>
    public static byte[] Rent(int size)
    {
        Allocating?.Invoke(size);
        return size <= MaxSmallBytes ? ArrayPool<byte>.Shared.Rent(size) : s_large.Rent(size);
    }

    /// <summary>Never runs out of memory, so an owner can call it in the middle of changing its state.</summary>
    public static void Return(byte[] buffer)
    {
        try
        {
            if (buffer.Length > MaxSmallBytes)
            {
                s_large.Return(buffer);
            }
            else
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
        catch (OutOfMemoryException)
        {
            // A pool allocates to keep a buffer, such as a thread's first one. The buffer is collected instead.
        }
    }
}
