namespace RpcNet.Statistics;

/// <summary>The calls of one method that have ended in some time. It's a sum of cells, of which each call adds to a few.</summary>
internal sealed class CallCounts
{
    /// <summary>The first cells count the statuses.</summary>
    public const int MaxStatus = (int)RpcStatusCode.Unauthenticated;

    /// <summary>The next cells count the statuses again, for the failed calls that didn't run.</summary>
    public const int FirstRefusalCell = MaxStatus + 1;

    public const int CancelledByServerCell = FirstRefusalCell + MaxStatus + 1;
    public const int FirstBucketCell = CancelledByServerCell + 1;
    public const int Cells = FirstBucketCell + DurationHistogram.DefaultBuckets;

    private readonly Dictionary<int, long> _cells = [];

    public TimeSpan Interval { get; init; }

    /// <summary>The last of these calls that failed in a way that needs action, and whether a later one has succeeded.</summary>
    public (RpcStatusCode Status, TimeSpan Age, bool HasRecovered)? Alarm { get; init; }

    /// <summary>The calls that got the status Cancelled although their callers still waited.</summary>
    public long CancelledByServer => _cells.GetValueOrDefault(CancelledByServerCell);

    public Dictionary<RpcStatusCode, long> ByStatus() => ReadStatuses(firstCell: 0);

    public Dictionary<RpcStatusCode, long> RefusedByStatus() => ReadStatuses(FirstRefusalCell);

    /// <summary>The keys are the buckets of a <see cref="DurationHistogram"/>.</summary>
    public Dictionary<int, long> ByDuration() =>
        _cells.Where(static c => c.Key >= FirstBucketCell).ToDictionary(static c => c.Key - FirstBucketCell, static c => c.Value);

    public void Add(IEnumerable<(int Cell, int Count)> cells)
    {
        foreach (var (cell, count) in cells)
        {
            _cells[cell] = _cells.GetValueOrDefault(cell) + count;
        }
    }

    public void Add(CallCounts other)
    {
        foreach (var (cell, count) in other._cells)
        {
            _cells[cell] = _cells.GetValueOrDefault(cell) + count;
        }
    }

    private Dictionary<RpcStatusCode, long> ReadStatuses(int firstCell) => _cells
        .Where(c => c.Key >= firstCell && c.Key <= firstCell + MaxStatus)
        .ToDictionary(c => (RpcStatusCode)(c.Key - firstCell), static c => c.Value);
}
