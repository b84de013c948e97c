namespace RpcNet.Memory;

/// <summary>What all calls of a method hold, and how many of them have yet to show their size. Thread-safe.</summary>
/// <param name="connections">How many connections buffer each call: two for a forwarded call.</param>
internal sealed class MethodMemory(int connections = 1)
{
    /// <summary>A call is large if it grows by this much after its start.</summary>
    public const int LargeBytes = 64 << 10;

    /// <summary>What a stalled transfer holds, rounded up: a window, a frame and an item of 64 KiB each.</summary>
    private const int TransferBytes = 256 << 10;

    /// <summary>Starting calls always get the room of this many transfers, so light callers go on when the budget is full.</summary>
    private const int MinTransfers = 16;

    private readonly Lock _gate = new();
    private long _bytes;
    private long _lastGrowth;
    private long _largeCalls;
    private long _round;
    private int _starting;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Whether the last call that has shown its size was large.</summary>
    public bool IsLarge => Volatile.Read(ref _lastGrowth) >= LargeBytes;

    /// <summary>How many calls have turned out to be large so far.</summary>
    public long LargeCalls => Volatile.Read(ref _largeCalls);

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    /// <summary>Counts a call as starting, unless the starting calls could fill the rest of the budget.</summary>
    /// <param name="round">Grows with time, from 1. Calls of earlier rounds no longer count: they have turned out to be quiet.</param>
    public bool TryStart(long round, MemoryBudget budget)
    {
        lock (_gate)
        {
            if (round != _round)
            {
                _round = round;
                _starting = 0;
            }

            var transfer = (long)connections * TransferBytes;
            var room = Math.Max(MinTransfers * transfer, budget.Limit - budget.Used);
            if (_starting * Math.Max(transfer, _lastGrowth) >= room)
            {
                return false;
            }

            _starting++;
            return true;
        }
    }

    /// <summary>A call has shown its size.</summary>
    /// <param name="round">In which it started; 0 if it didn't count as starting.</param>
    /// <param name="growth">What it has added since its start.</param>
    public void OnSizeKnown(long round, long growth)
    {
        if (round == 0 && growth < LargeBytes)
        {
            return;
        }

        lock (_gate)
        {
            _lastGrowth = growth;
            if (growth >= LargeBytes)
            {
                _largeCalls++;
            }

            if (round != 0 && round == _round)
            {
                _starting--;
            }
        }
    }
}
