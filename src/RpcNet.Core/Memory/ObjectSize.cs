namespace RpcNet.Memory;

/// <summary>Measures the objects of a message by what this thread allocates while it reads them.</summary>
internal readonly struct ObjectSize
{
    /// <summary>A smaller message is part of what each call counts as.</summary>
    private const int SmallBytes = 256;

    private readonly long _allocated;
    private readonly int _payloadBytes;

    /// <summary>Call it right before the message is read.</summary>
    public ObjectSize(int payloadBytes, bool isCompressed)
    {
        if (payloadBytes > SmallBytes || isCompressed)
        {
            _payloadBytes = payloadBytes;
            _allocated = GC.GetAllocatedBytesForCurrentThread();
        }
    }

    /// <summary>Call it right after the message was read.</summary>
    public long Of<T>(in T message)
    {
        if (_payloadBytes == 0)
        {
            return 0;
        }

        if (!typeof(T).IsValueType && message is RpcStreamChunk pooled)
        {
            return pooled.Bytes.Length;
        }

        return GC.GetAllocatedBytesForCurrentThread() - _allocated;
    }
}
