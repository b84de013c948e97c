namespace RpcNet.Client.Internal;

/// <summary>
/// Limits retries and hedges. After N calls it has granted at most max(reserve, ratio · N): the reserve is available from the start, and
/// the first reserve / ratio calls add nothing. Unused retries accumulate up to the burst.
/// </summary>
internal sealed class RetryBudget(double ratio)
{
    private const long Unit = 1_000_000;

    /// <summary>Retries that are available before any calls have been made.</summary>
    private const int Reserve = 10;

    /// <summary>The most retries that can accumulate.</summary>
    private const int Burst = 250;

    private readonly long _earned = (long)(ratio * Unit);
    private readonly long _most = Burst * Unit;
    private long _balance = Reserve * Unit;
    private long _unpaid = ratio > 0 ? (long)Math.Ceiling(Reserve / ratio) : long.MaxValue;

    /// <summary>The number of retries available now.</summary>
    public double Available => (double)Volatile.Read(ref _balance) / Unit;

    /// <summary>Adds one call's share to the budget.</summary>
    public void Earn()
    {
        if (Volatile.Read(ref _unpaid) > 0 && Interlocked.Decrement(ref _unpaid) >= 0)
        {
            return;
        }

        if (Volatile.Read(ref _balance) + _earned <= _most)
        {
            Interlocked.Add(ref _balance, _earned);
        }
    }

    public bool TryTake()
    {
        var balance = Volatile.Read(ref _balance);
        while (balance >= Unit)
        {
            var seen = Interlocked.CompareExchange(ref _balance, balance - Unit, balance);
            if (seen == balance)
            {
                return true;
            }

            balance = seen;
        }

        return false;
    }
}
