namespace RpcNet.Messages;

/// <summary>Keeps large messages from filling the heap. In a full heap, any thread's allocation can fail and end the process.</summary>
/// <remarks>Each message has its limit, but several can be read at once, or beside a large cache.</remarks>
internal static class HeapMargin
{
    /// <summary>Room for the readers' next steps, and for the rest of the process.</summary>
    private const int MarginBytes = 24 << 20;

    private static readonly long Ceiling = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - MarginBytes;

    /// <exception cref="InsufficientMemoryException">Even without garbage, the heap has no room for the planned bytes.</exception>
    public static void Ensure(long planned)
    {
        if (HasRoom(planned))
        {
            return;
        }

        GC.Collect();
        if (!HasRoom(planned))
        {
            throw new InsufficientMemoryException("The heap has no room for the message's objects.");
        }
    }

    private static bool HasRoom(long planned) => GC.GetTotalMemory(forceFullCollection: false) + planned < Ceiling;
}
