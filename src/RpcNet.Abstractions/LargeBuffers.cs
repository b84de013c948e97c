using System.Numerics;

namespace RpcNet;

/// <summary>
/// A pool of large buffers with a limit on its total. The shared array pool has no such limit, and takes 4 MiB for a
/// message of 2 MiB and its header. Thread-safe.
/// </summary>
internal sealed class LargeBuffers
{
    /// <summary>Sizes between two powers of two, so a new buffer wastes at most 3 %.</summary>
    private const int Steps = 32;

    /// <summary>Bounds the search for a buffer.</summary>
    private const int MaxIdleBuffers = 512;

    /// <summary>The pool is emptied this often, so that an idle process keeps nothing.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly List<byte[]> _idle = new(MaxIdleBuffers);
    private readonly long _maxIdleBytes;
    private readonly ITimer _timer;
    private bool _isTimerSet;

    public LargeBuffers(long maxIdleBytes, TimeProvider time)
    {
        _maxIdleBytes = maxIdleBytes;
        using (ExecutionContext.SuppressFlow())
        {
            _timer = time.CreateTimer(_ => Clear(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    public static LargeBuffers Shared { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16, TimeProvider.System);

    public long IdleBytes { get; private set; }

    public byte[] Rent(int size)
    {
        lock (_gate)
        {
            for (var i = _idle.Count - 1; i >= 0; i--)
            {
                var excess = _idle[i].Length - size;
                if (excess >= 0 && excess <= size / 2)
                {
                    return RemoveAt(i);
                }
            }
        }

        var step = (1L << BitOperations.Log2((uint)size)) / Steps;
        var rounded = (size + step - 1) / step * step;
        return GC.AllocateUninitializedArray<byte>(Math.Max(size, (int)Math.Min(rounded, Array.MaxLength)));
    }

    /// <summary>Keeps the buffer, in place of the oldest ones if the pool is full.</summary>
    public void Return(byte[] buffer)
    {
        if (buffer.Length > _maxIdleBytes)
        {
            return;
        }

        lock (_gate)
        {
            while (IdleBytes + buffer.Length > _maxIdleBytes || _idle.Count == MaxIdleBuffers)
            {
                RemoveAt(0);
            }

            _idle.Add(buffer);
            IdleBytes += buffer.Length;
            if (!_isTimerSet)
            {
                _isTimerSet = true;
                _timer.Change(Lifetime, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void Clear()
    {
        lock (_gate)
        {
            _idle.Clear();
            IdleBytes = 0;
            _isTimerSet = false;
        }
    }

    private byte[] RemoveAt(int index)
    {
        var buffer = _idle[index];
        _idle.RemoveAt(index);
        IdleBytes -= buffer.Length;
        return buffer;
    }
}
