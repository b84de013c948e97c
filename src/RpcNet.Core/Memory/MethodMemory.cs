namespace RpcNet.Memory;

/// <summary>What all calls of a method hold. Thread-safe.</summary>
internal sealed class MethodMemory
{
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Where the method's large web requests count instead, so that its small calls aren't refused for them.</summary>
    public MethodMemory OfLargeRequests => LazyInitializer.EnsureInitialized(ref field, static () => new());

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
