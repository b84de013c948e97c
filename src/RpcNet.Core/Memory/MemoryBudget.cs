namespace RpcNet.Memory;

/// <summary>
/// The total of what RpcNet holds for calls, and the three levels that depend on it. design/internals/memory.md explains
/// them. Thread-safe.
/// </summary>
/// <param name="stated">The application's own budget; null for three quarters of the heap's room.</param>
internal sealed class MemoryBudget(long? stated, HeapRoom heap)
{
    /// <summary>An owner with this much is light at every level. An idle connection costs about as much.</summary>
    private const int AlwaysLightBytes = 64 << 10;

    private long _used;
    private long _native;
    private long _windows;

    /// <summary>The budget of everything that has no other one.</summary>
    public static MemoryBudget Process { get; } = Create(stated: null);

    public long Limit => stated ?? DefaultLimit;

    /// <summary>The budget of a process that has little data of its own.</summary>
    public long LargestLimit => stated ?? FixedLimit;

    public long Used => Volatile.Read(ref _used);

    /// <summary>What peers may send beyond the guaranteed windows of their streams.</summary>
    public long Windows => Volatile.Read(ref _windows);

    /// <summary>The first level: whether buffers should take no more than they need for their speed.</summary>
    public bool IsTight => Used >= Limit / 2;

    /// <inheritdoc cref="HeapRoom.IsMostlyFree"/>
    public bool IsHeapMostlyFree => heap.IsMostlyFree;

    /// <summary>Running calls and light callers need the last quarter.</summary>
    private long FixedLimit => heap.Bytes / 4 * 3;

    /// <summary>A fixed limit alone can't protect a process whose own data takes much of the heap.</summary>
    private long DefaultLimit => Used < heap.GuaranteedBytes
        ? FixedLimit
        : Math.Clamp(heap.FindSpace(Used - Volatile.Read(ref _native)) / 4 * 3, heap.GuaranteedBytes, FixedLimit);

    /// <summary>The estimate of the application's data can be too high. That may delay new calls, but must not fail running ones.</summary>
    private long LimitForRunningCalls => Used >= heap.GuaranteedBytes && heap.IsNearlyFull() ? DefaultLimit : FixedLimit;

    public static MemoryBudget Create(long? stated)
    {
        var heap = new HeapRoom(
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
            static () => GC.GetTotalMemory(forceFullCollection: false),
            Collect,
            static () => GC.CollectionCount(GC.MaxGeneration));
        return new MemoryBudget(stated, heap);

        // Idle buffers would count as the application's data.
        static void Collect()
        {
            LargeBuffers.Shared.Clear();
            GC.Collect();
        }
    }

    public void Add(long bytes, bool isNative = false)
    {
        Interlocked.Add(ref _used, bytes);
        if (isNative)
        {
            Interlocked.Add(ref _native, bytes);
        }
    }

    public void AddWindows(long bytes) => Interlocked.Add(ref _windows, bytes);

    /// <summary>The second level: whether owners that aren't light must take no more.</summary>
    /// <param name="own">What one call holds. It doesn't count, so that a message of any size can pass alone.</param>
    public bool IsFull(long own = 0) => Used - own >= Limit;

    /// <summary>The third level: whether the process would soon run out of memory, so that heavy calls must fail.</summary>
    /// <inheritdoc cref="IsFull"/>
    /// <remarks>Some counts are estimates, and a failure can't be taken back. So the heap itself must confirm them.</remarks>
    public bool IsExhausted(long own = 0) =>
        Used - own >= Math.Max(stated ?? 0, LimitForRunningCalls) / 5 * 6 && heap.IsMostlyFull(Volatile.Read(ref _native));

    /// <summary>Whether an owner holds so little that no level applies to it.</summary>
    /// <remarks>
    /// It may have an eighth of what is left up to 125 % of the budget, so the heaviest owners are stopped first. This is
    /// the dynamic threshold of Choudhury and Hahne (1998).
    /// </remarks>
    public bool IsLight(long bytes) => bytes <= AlwaysLightBytes || bytes <= ((Limit / 4 * 5) - Used) / 8;
}
