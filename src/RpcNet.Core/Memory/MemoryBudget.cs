namespace RpcNet.Memory;

/// <summary>
/// The total of what RpcNet holds for calls and peers, and the decisions that depend on it. No running call waits for
/// the budget, so the budget can't cause a deadlock. docs/internals/memory.md explains the levels. Thread-safe.
/// </summary>
/// <param name="limit">The budget.</param>
/// <param name="heapLimit">The memory that the runtime allows the managed heap.</param>
/// <param name="measureHeap">Returns the size of the managed heap, with its garbage.</param>
internal sealed class MemoryBudget(long limit, long heapLimit, Func<long> measureHeap)
{
    /// <summary>The send buffer of a stream, and the queue of a lane, while the budget is tight.</summary>
    public const int TightBufferBytes = 32 << 10;

    /// <summary>The default budget is this part of the heap. The application and the garbage collector need the rest.</summary>
    private const int HeapPart = 4;

    /// <summary>A method is light while all of its calls hold less than this part of the budget.</summary>
    private const int LightMethodPart = 64;

    /// <summary>A caller is light while it holds less than this part of what is left of the reserve.</summary>
    private const int LightCallerPart = 8;

    /// <summary>One stream's window can take this part of what is left for windows.</summary>
    private const int WindowPart = 2;

    private long _used;
    private long _native;
    private long _windows;

    /// <summary>The budget of everything that has no other one.</summary>
    public static MemoryBudget Process { get; } = Create(limit: null);

    public long Limit => limit;

    public long Used => Volatile.Read(ref _used);

    /// <summary>What peers may send beyond the guaranteed windows of their streams.</summary>
    public long Windows => Volatile.Read(ref _windows);

    /// <summary>Whether windows and buffers must stay at their smallest size.</summary>
    public bool IsTight => Used >= limit / 2;

    public bool IsFull => Used >= limit;

    /// <summary>How far light callers can exceed the budget. Grown windows can add as much again.</summary>
    private long Reserve => limit / 4;

    /// <param name="limit">Null for the default.</param>
    public static MemoryBudget Create(long? limit)
    {
        var heap = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return new(limit ?? heap / HeapPart, heap, static () => GC.GetTotalMemory(forceFullCollection: false));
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

    public bool IsLight(long methodBytes) => methodBytes < limit / LightMethodPart;

    /// <summary>Whether a new call may start. Only the other calls count against it, so one message of any size can pass.</summary>
    /// <param name="own">What the call holds already. The other arguments include it.</param>
    /// <param name="callerBytes">What its caller holds.</param>
    /// <param name="methodBytes">What all calls of its method hold.</param>
    /// <remarks>The rule for callers is the dynamic threshold of Choudhury and Hahne (1998).</remarks>
    public bool Admits(long own, long callerBytes, long methodBytes)
    {
        var others = Used - own;
        if (others < limit || IsLight(methodBytes))
        {
            return true;
        }

        return callerBytes - own < (limit + Reserve - others) / LightCallerPart;
    }

    /// <summary>Whether a running call that needs more memory must fail, because the process would soon run out of it.</summary>
    /// <param name="own">What the call holds.</param>
    /// <remarks>Some counts are estimates, and a failure can't be taken back. So the heap itself must confirm them.</remarks>
    public bool IsExhausted(long own = 0) =>
        Used - own >= limit + (2 * Reserve) && measureHeap() + Volatile.Read(ref _native) >= heapLimit / 8 * 3;

    /// <summary>Returns how far a stream's window may exceed the guaranteed one.</summary>
    /// <param name="own">How far it does now.</param>
    /// <param name="isSlow">Whether the stream has little use for it. Such streams leave half to the others.</param>
    public long FindWindowRoom(long own, bool isSlow)
    {
        if (IsTight)
        {
            return 0;
        }

        var total = isSlow ? Reserve / 2 : Reserve;
        return Math.Max(0, total - Windows + own) / WindowPart;
    }

    /// <summary>Returns the size that a send buffer may have now.</summary>
    public long LimitBuffer(long size) => IsTight ? Math.Min(size, TightBufferBytes) : size;
}
