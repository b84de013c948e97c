namespace RpcNet.Queues;

/// <summary>One caller's standing in a <see cref="WaitOrder{T}"/>, which alone changes it.</summary>
internal class CallerShare
{
    public int Slots { get; set; }

    public TimeSpan LastServed { get; set; } = TimeSpan.MinValue;

    /// <summary>The caller's waiters that aren't late.</summary>
    public SortedSet<Waiter> Timely { get; } = new(Waiter.ByAge);

    /// <summary>The lowest rank is served first.</summary>
    public (int Slots, long UnservedSince, long Number) Rank { get; set; }
}

/// <summary>
/// Says who gets the next slot, for servers and clients alike: the oldest call of the caller with the fewest slots.
/// Late calls come last, and among them the call with the most time left comes first.
/// </summary>
/// <remarks>A step takes logarithmic time on average. The caller serializes access.</remarks>
/// <param name="findShare">Returns a waiter's caller; null if all waiters have the same caller.</param>
internal sealed class WaitOrder<T>(Func<T, CallerShare>? findShare = null)
    where T : Waiter
{
    private static readonly IComparer<CallerShare> ByRank =
        Comparer<CallerShare>.Create(static (a, b) => a.Rank.CompareTo(b.Rank));

    private readonly SortedSet<T> _all = new(Waiter.ByDeadline);
    private readonly SortedSet<T> _late = new(Waiter.ByAge);

    /// <summary>The callers that have a timely waiter.</summary>
    private readonly SortedSet<CallerShare> _shares = new(ByRank);
    private readonly CallerShare _onlyShare = new();

    public int Count => _all.Count;

    public IEnumerable<T> All => _all;

    /// <summary>The waiter with the most time left.</summary>
    public T? Freshest => _all.Max;

    /// <summary>The next waiter, unless it has become late since <see cref="FindNext"/>.</summary>
    public T? First => FirstTimely ?? Freshest;

    private T? FirstTimely => (T?)_shares.Min?.Timely.Min;

    public void Add(T waiter)
    {
        _all.Add(waiter);
        SetTimely(waiter, isTimely: true);
    }

    /// <summary>Does nothing if the waiter isn't here.</summary>
    public void Remove(T waiter)
    {
        if (_all.Remove(waiter) && !_late.Remove(waiter))
        {
            SetTimely(waiter, isTimely: false);
        }
    }

    /// <summary>Returns the waiter that gets the next slot. It's null only if nobody waits.</summary>
    public T? FindNext(Func<T, bool> isLate)
    {
        // Being late is a guess, so it can be taken back.
        while (_late.Min is { } oldest && !isLate(oldest))
        {
            _late.Remove(oldest);
            SetTimely(oldest, isTimely: true);
        }

        while (FirstTimely is { } first && isLate(first))
        {
            SetTimely(first, isTimely: false);
            _late.Add(first);
        }

        return First;
    }

    /// <param name="servedAt">The time, if one of the caller's calls has just taken a slot.</param>
    public void AddSlots(CallerShare share, int slots, TimeSpan? servedAt = null)
    {
        Unrank(share);
        share.Slots += slots;
        share.LastServed = servedAt ?? share.LastServed;
        Rank(share);
    }

    private void SetTimely(T waiter, bool isTimely)
    {
        var share = findShare?.Invoke(waiter) ?? _onlyShare;
        Unrank(share);
        if (isTimely)
        {
            share.Timely.Add(waiter);
        }
        else
        {
            share.Timely.Remove(waiter);
        }

        Rank(share);
    }

    private void Unrank(CallerShare share)
    {
        if (share.Timely.Count > 0)
        {
            _shares.Remove(share);
        }
    }

    private void Rank(CallerShare share)
    {
        if (share.Timely.Min is { } oldest)
        {
            share.Rank = (share.Slots, Math.Max(share.LastServed.Ticks, oldest.Since.Ticks), oldest.Number);
            _shares.Add(share);
        }
    }
}
