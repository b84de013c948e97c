namespace RpcNet.Memory;

/// <summary>
/// Counts what one owner holds. Closing it gives everything back, so a buffer that is dropped instead of returned can't
/// shrink the budget for longer than its owner lives. Thread-safe.
/// </summary>
internal abstract class MemoryCounter : IDisposable
{
    /// <summary>So far below zero that late changes leave the counter closed.</summary>
    private const long Closed = long.MinValue / 2;

    private long _bytes;

    public abstract MemoryBudget Budget { get; }

    public long Bytes => Math.Max(0, Volatile.Read(ref _bytes));

    /// <param name="bytes">Negative to give memory back.</param>
    public void Add(long bytes)
    {
        if (bytes == 0)
        {
            return;
        }

        var after = Interlocked.Add(ref _bytes, bytes);
        if (IsOpen(after))
        {
            OnChanged(after - bytes, after);
        }
    }

    /// <summary>Changes a part of the count, which the caller keeps in <paramref name="part"/>.</summary>
    public void Set(ref long part, long bytes)
    {
        Add(bytes - part);
        part = bytes;
    }

    public byte[] Rent(int size)
    {
        var buffer = BufferPool.Rent(size);
        Add(buffer.Length);
        return buffer;
    }

    public void Return(byte[] buffer)
    {
        Add(-buffer.Length);
        BufferPool.Return(buffer);
    }

    /// <summary>Fails an owner that needs more memory as the last resort. It only applies to single calls.</summary>
    /// <param name="neededBytes">What it's about to add.</param>
    /// <exception cref="MemoryExhaustedException">See <see cref="MemoryBudget.IsExhausted"/>.</exception>
    public virtual void ThrowIfExhausted(long neededBytes = 0)
    {
    }

    /// <summary>Closes the counter. Later changes have no effect.</summary>
    public void Dispose()
    {
        var before = Interlocked.Exchange(ref _bytes, Closed);
        if (IsOpen(before) && before != 0)
        {
            OnChanged(before, 0);
        }
    }

    protected void Reopen() => Volatile.Write(ref _bytes, 0);

    protected abstract void OnChanged(long before, long after);

    private static bool IsOpen(long bytes) => bytes > Closed / 2;
}
