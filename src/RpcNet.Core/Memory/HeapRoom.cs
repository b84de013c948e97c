namespace RpcNet.Memory;

/// <summary>What the rest of the process leaves of the managed heap for calls. Thread-safe.</summary>
/// <param name="limit">The memory that the runtime allows the heap.</param>
/// <param name="measure">Returns the size of the heap, with its garbage.</param>
internal sealed class HeapRoom(long limit, Func<long> measure)
{
    /// <summary>Code, threads and native libraries take about this much, and a small container has no other room for them.</summary>
    private const int ReserveBytes = 80 << 20;

    private long _otherBytes;
    private long _measuredBytes;
    private long _collectAgainAt;

    public long Bytes => FindRoom(Volatile.Read(ref _otherBytes));

    /// <summary>The room in a process that has no data of its own.</summary>
    public long LargestBytes => FindRoom(otherBytes: 0);

    /// <summary>Notes how much of the heap is live data that RpcNet doesn't count.</summary>
    /// <remarks>One measurement can include the messages of the moment, so a rise counts when the next confirms it.</remarks>
    public void SetOtherBytes(long bytes)
    {
        var before = Interlocked.Exchange(ref _measuredBytes, bytes);
        Volatile.Write(ref _otherBytes, Math.Clamp(Math.Min(before, bytes), 0, limit / 16 * 15));
    }

    public bool IsHalfFull(long nativeBytes) => measure() + nativeBytes >= limit / 2;

    /// <summary>Collects garbage that has grown into the reserve. The runtime would wait until the heap is full.</summary>
    public void CollectIfFull()
    {
        var againAt = Volatile.Read(ref _collectAgainAt);
        var isFull = measure() >= Math.Max(againAt, Volatile.Read(ref _otherBytes) + Bytes);
        if (isFull && Interlocked.CompareExchange(ref _collectAgainAt, long.MaxValue, againAt) == againAt)
        {
            GC.Collect();
            Volatile.Write(ref _collectAgainAt, measure() + (limit / 16));
        }
    }

    private long FindRoom(long otherBytes)
    {
        var free = limit - otherBytes;
        return free - Math.Min(ReserveBytes, free / 2);
    }
}
