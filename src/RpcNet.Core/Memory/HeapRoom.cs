namespace RpcNet.Memory;

/// <summary>How much of the managed heap calls can use, and how full the heap is now. Thread-safe.</summary>
/// <param name="limit">The memory that the runtime allows the heap.</param>
/// <param name="measure">Returns the size of the heap, with its garbage. It takes a lock of the runtime.</param>
/// <param name="collect">Collects all garbage; null if the heap has none.</param>
internal sealed class HeapRoom(long limit, Func<long> measure, Action? collect = null)
{
    /// <summary>Code, threads, native libraries and fresh garbage take about this much of a container.</summary>
    private const int RuntimeBytes = 148 << 20;

    /// <summary>With 24 MiB, a burst of downloads ended a process in 256 MiB. With 48 MiB, calls failed although they fit.</summary>
    private const int SmallestMargin = 36 << 20;

    private readonly Lock _gate = new();

    /// <summary>What the process must have allocated in all before the next collection.</summary>
    private long _nextCollection;

    /// <summary>The heap's limit less a reserve for garbage.</summary>
    /// <remarks>.NET leaves a quarter of a container outside of the heap. A small container needs a larger reserve.</remarks>
    public long Bytes { get; } = limit - Math.Clamp(RuntimeBytes - (limit / 3), limit / 8, limit / 2);

    /// <summary>What calls can use even if the heap is nearly full.</summary>
    public long GuaranteedBytes { get; } = Math.Max(limit / 16, Math.Min(limit / 8, 24 << 20));

    public bool IsMostlyFull(long nativeBytes) => measure() + nativeBytes >= limit / 8 * 5;

    /// <summary>Garbage doesn't count, except for what was allocated since the last collection.</summary>
    /// <remarks>The runtime would collect it only in a full heap. That's too late where native memory needs the reserve.</remarks>
    public bool IsNearlyFull()
    {
        if (measure() < Bytes)
        {
            return false;
        }

        RemoveGarbage();
        return measure() >= limit - Math.Max(limit / 8, SmallestMargin);
    }

    /// <summary>Collects at most once for each 1/32 of the heap's limit that is allocated.</summary>
    private void RemoveGarbage()
    {
        lock (_gate)
        {
            var allocated = GC.GetTotalAllocatedBytes();
            if (allocated >= _nextCollection)
            {
                _nextCollection = allocated + (limit / 32);
                collect?.Invoke();
            }
        }
    }
}
