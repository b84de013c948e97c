namespace RpcNet;

/// <summary>Kestrel reads ahead on each connection before a door can refuse its request.</summary>
internal static class ReadAhead
{
    private const long KestrelDefault = 1 << 20;

    /// <summary>The socket's own buffer keeps the sender busy.</summary>
    private const long SmallBytes = 64 << 10;

    /// <summary>The heap of a 256 MiB container. With Kestrel's default, 300 uploads end such a process.</summary>
    private const long SmallHeap = 192 << 20;

    /// <summary>Returns the value for Kestrel's MaxReadBufferSize. A size that the application has chosen stays.</summary>
    public static long? Limit(long? configured) =>
        configured == KestrelDefault && GC.GetGCMemoryInfo().TotalAvailableMemoryBytes <= SmallHeap ? SmallBytes : configured;
}
