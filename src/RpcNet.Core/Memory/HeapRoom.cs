namespace RpcNet.Memory;

/// <summary>How much of the managed heap calls can use, and how full the heap is now. Thread-safe.</summary>
/// <param name="limit">The memory that the runtime allows the heap.</param>
/// <param name="measure">Returns the size of the heap, with its garbage. It takes a lock of the runtime.</param>
/// <param name="collect">Collects all garbage; null if the heap has none.</param>
/// <param name="countCollections">Returns the number of full collections so far; null if there are none.</param>
internal sealed class HeapRoom(long limit, Func<long> measure, Action? collect = null, Func<int>? countCollections = null)
{
    /// <summary>Code, threads, native libraries and fresh garbage take about this much of a container.</summary>
    private const int RuntimeBytes = 148 << 20;

    /// <summary>With 24 MiB, a burst of downloads ended a process in 256 MiB. With 48 MiB, calls failed although they fit.</summary>
    private const int SmallestMargin = 36 << 20;

    private readonly Lock _gate = new();

    /// <summary>What the process must have allocated in all before the next collection.</summary>
    private long _nextCollection;

    /// <summary>The size of the heap after the last forced collection.</summary>
    private long _survivingBytes = long.MaxValue;

    private long _otherBytes = long.MaxValue;
    private int _collections;

    /// <summary>The heap's limit less a reserve for garbage.</summary>
    /// <remarks>.NET leaves a quarter of a container outside of the heap. A small container needs a larger reserve.</remarks>
    public long Bytes { get; } = limit - Math.Clamp(RuntimeBytes - (limit / 3), limit / 8, limit / 2);

    /// <summary>What calls can use even if the heap is nearly full.</summary>
    public long GuaranteedBytes { get; } = Math.Max(limit / 16, Math.Min(limit / 8, 24 << 20));

    /// <summary>Whether two thirds of the heap's limit are free. Garbage counts as used, because this forces no collection.</summary>
    public bool IsMostlyFree => measure() < limit / 3;

    private long NearlyFullBytes => limit - Math.Max(limit / 8, SmallestMargin);

    public bool IsMostlyFull(long nativeBytes) => measure() + nativeBytes >= limit / 8 * 5;

    /// <remarks>Running calls then fail, so garbage and idle buffers from after the last forced collection don't decide it.</remarks>
    public bool IsNearlyFull() => Math.Min(MeasureWithLittleGarbage(), Volatile.Read(ref _survivingBytes)) >= NearlyFullBytes;

    /// <summary>Returns what calls can hold until the heap is nearly full, beside the application's own data.</summary>
    /// <param name="heldBytes">What calls hold in the heap now.</param>
    /// <remarks>Garbage only adds to the heap, so the smallest size since the last full collection is the best estimate.</remarks>
    public long FindSpace(long heldBytes)
    {
        lock (_gate)
        {
            // Outside of the lock, a size from before a collection could replace the one from after it.
            var other = MeasureWithLittleGarbage() - heldBytes;
            var collections = countCollections?.Invoke() ?? 0;
            _otherBytes = collections == _collections ? Math.Min(_otherBytes, other) : other;
            _collections = collections;
            return NearlyFullBytes - _otherBytes;
        }
    }

    /// <summary>The runtime would collect only in a full heap. That's too late where native memory needs the reserve.</summary>
    private long MeasureWithLittleGarbage()
    {
        var size = measure();
        if (size < Bytes)
        {
            return size;
        }

        RemoveGarbage();
        return measure();
    }

    /// <summary>Collects at most once for each 1/32 of the heap's limit that is allocated.</summary>
    private void RemoveGarbage()
    {
        lock (_gate)
        {
            var allocated = GC.GetTotalAllocatedBytes();
            if (collect is not null && allocated >= _nextCollection)
            {
                _nextCollection = allocated + (limit / 32);
                collect();
                Volatile.Write(ref _survivingBytes, measure());
            }
        }
    }
}
