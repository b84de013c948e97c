namespace RpcNet.Memory;

/// <summary>What the rest of the process leaves of the managed heap for calls. Thread-safe.</summary>
/// <param name="limit">The memory that the runtime allows the heap.</param>
/// <param name="measure">Returns the size of the heap, with its garbage.</param>
internal sealed class HeapRoom(long limit, Func<long> measure)
{
    /// <summary>Code, threads, native libraries and fresh garbage take about this much of a container.</summary>
    private const int RuntimeBytes = 148 << 20;

    private const int SmallestReserve = 48 << 20;

    private long _otherBytes;
    private long _measuredBytes;
    private long _usedAtCollection;
    private long _sizeAfterCollection;
    private bool _isCollecting;

    public long Bytes => FindRoom(Volatile.Read(ref _otherBytes));

    /// <summary>The room in a process that has no data of its own.</summary>
    public long LargestBytes => FindRoom(otherBytes: 0);

    /// <summary>The size of the heap, with its garbage and the application's data. From 1 on, it uses the reserve.</summary>
    public double ShareInUse => (double)measure() / LargestBytes;

    /// <summary>.NET leaves a quarter of a container outside of the heap. A small one needs this much more.</summary>
    private long MissingBytes => RuntimeBytes - (limit / 3);

    /// <summary>Notes how much of the heap is live data that RpcNet doesn't count.</summary>
    /// <param name="usedBytes">What RpcNet counts in the heap.</param>
    /// <param name="isExact">False for a background collection, which includes passing messages. The next must confirm a rise.</param>
    public void OnCollected(long liveBytes, long usedBytes, bool isExact)
    {
        Volatile.Write(ref _usedAtCollection, usedBytes);
        var other = liveBytes - usedBytes;
        var before = Interlocked.Exchange(ref _measuredBytes, other);
        Volatile.Write(ref _otherBytes, Math.Clamp(isExact ? other : Math.Min(before, other), 0, limit / 16 * 15));
    }

    public bool IsMostlyFull(long nativeBytes) => measure() + nativeBytes >= limit / 8 * 5;

    /// <summary>Asks for a full collection if the heap has grown beyond its room. The runtime would wait until it's full.</summary>
    /// <param name="usedBytes">What RpcNet counts in the heap.</param>
    public void CollectIfFull(long usedBytes, bool isTight)
    {
        var size = measure();
        var needsMeasuring = usedBytes >= Volatile.Read(ref _usedAtCollection) + (limit / 32);
        var fillsContainer = isTight && MissingBytes > SmallestReserve && size >= Volatile.Read(ref _sizeAfterCollection) + (limit / 32);
        var isFull = size >= Volatile.Read(ref _otherBytes) + Bytes;
        if (isFull && (needsMeasuring || fillsContainer) && !Interlocked.Exchange(ref _isCollecting, true))
        {
            LargeBuffers.Shared.Clear();
            GC.Collect();
            Volatile.Write(ref _usedAtCollection, usedBytes);
            Volatile.Write(ref _sizeAfterCollection, measure());
            Volatile.Write(ref _isCollecting, false);
        }
    }

    private long FindRoom(long otherBytes)
    {
        var free = limit - otherBytes;
        return free - Math.Clamp(Math.Max(SmallestReserve, MissingBytes), free / 8, free / 2);
    }
}
