namespace RpcNet.Memory;

/// <summary>What all calls of a method hold, and how many of its streams have yet to show their size. Thread-safe.</summary>
internal sealed class MethodMemory
{
    /// <summary>What a stalled transfer holds while the budget is tight: a window, a frame and an item of 64 KiB each.</summary>
    private const int ExpectedStreamBytes = 192 << 10;

    /// <summary>Keeps light methods going when the budget is full.</summary>
    private const int MinStarting = 32;

    private readonly Lock _gate = new();
    private long _bytes;
    private long _round;
    private int _starting;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Counts a stream as starting, unless the starting streams could fill the rest of the budget.</summary>
    /// <param name="round">Grows with time, from 1. Streams of earlier rounds no longer count: they have turned out to be quiet.</param>
    public bool TryStart(long round, MemoryBudget budget)
    {
        lock (_gate)
        {
            if (round > _round)
            {
                _round = round;
                _starting = 0;
            }

            if (_starting >= Math.Max(MinStarting, (budget.Limit - budget.Used) / ExpectedStreamBytes))
            {
                return false;
            }

            _starting++;
            return true;
        }
    }

    public void OnStarted(long round)
    {
        lock (_gate)
        {
            if (round == _round)
            {
                _starting--;
            }
        }
    }
}
