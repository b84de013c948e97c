namespace RpcNet.Memory;

/// <summary>What all calls of a method hold. Thread-safe.</summary>
internal sealed class MethodMemory
{
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
