namespace RpcNet.Framing;

/// <summary>One buffer for each thread, for messages that are copied right after they're serialized.</summary>
internal static class Scratch
{
    private const int KeptBytes = 64 * 1024;

    [ThreadStatic]
    private static PooledBufferWriter? _cached;

    /// <summary>Returns an empty buffer. If this thread's buffer is in use, because a serializer makes a call, it creates another one.</summary>
    public static PooledBufferWriter Rent()
    {
        var buffer = _cached ?? new PooledBufferWriter();
        _cached = null;
        return buffer;
    }

    public static void Return(PooledBufferWriter buffer)
    {
        if (_cached is null)
        {
            // After a large message, the next one doesn't grow through all the small sizes again.
            buffer.Reset(KeptBytes);
            buffer.InitialCapacity = buffer.Capacity == 0 ? KeptBytes : buffer.InitialCapacity;
            _cached = buffer;
        }
        else
        {
            buffer.Dispose();
        }
    }
}
