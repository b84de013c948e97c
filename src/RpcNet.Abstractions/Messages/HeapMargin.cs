namespace RpcNet.Messages;

/// <summary>Keeps large messages from filling the heap. In a full heap, any thread's allocation can fail and end the process.</summary>
/// <remarks>Each message has its limit, but several can be read at once, or beside a large cache.</remarks>
internal static class HeapMargin
{
    private static readonly long Limit = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Leaves room for the readers' next steps, and for the rest of the process.</summary>
    private static readonly long Ceiling = Limit - Math.Min(Limit / 8, 32 << 20);

    private static bool HasRoom => GC.GetTotalMemory(forceFullCollection: false) < Ceiling;

    /// <exception cref="InsufficientMemoryException">Even without garbage, the heap is nearly full.</exception>
    public static void Ensure()
    {
        if (HasRoom)
        {
            return;
        }

        GC.Collect();
        if (!HasRoom)
        {
            throw new InsufficientMemoryException("The heap has no room for the message's objects.");
        }
    }
}
