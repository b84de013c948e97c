namespace RpcNet.Statistics;

/// <summary>
/// Counts the recent calls of one method, over a time that fits their rate: ten seconds for a busy method, and up to five
/// minutes for a rare one.
/// </summary>
/// <remarks>
/// Each second in which calls end is a slice. The window has the newest slices that are enough to tell a rate and a median. A
/// slice stays for as long as it took to collect enough, so a busy method's rate falls to zero soon after its last call.
/// There's no timer: the first call or reading in a new second closes the last slice. All members may be called concurrently.
/// </remarks>
/// <param name="refusalsNeedAction">True at a caller. A call that one server refuses usually succeeds at another.</param>
internal sealed class CallWindow(TimeProvider time, bool refusalsNeedAction = false)
{
    /// <summary>Ten slices hide the jitter of one second, and a drain still shows soon.</summary>
    private const int EnoughSlices = 10;

    /// <summary>The rate of 50 independent calls is right to about 14 %.</summary>
    private const int EnoughCalls = 50;

    private const int MaxSeconds = 300;

    private readonly Lock _gate = new();
    private readonly int[] _open = new int[CallCounts.Cells];
    private readonly List<Slice> _closed = [];
    private readonly CallCounts _allClosed = new();
    private long _openSecond;
    private long _openUntil = long.MinValue;
    private long _alarmAt = long.MinValue;
    private volatile RpcStatusCode _alarm;

    /// <summary>Counts a call that ends now, and returns its duration.</summary>
    /// <param name="startedAt">The timestamp of its start; null if it was refused.</param>
    /// <param name="hasCallerLeft">Whether the caller has cancelled the call.</param>
    public TimeSpan? Add(long? startedAt, RpcStatusCode status, bool hasCallerLeft)
    {
        var now = time.GetTimestamp();
        if (now >= Volatile.Read(ref _openUntil))
        {
            TryAdvance(now);
        }

        Interlocked.Increment(ref _open[CellOf(status)]);
        if (status != RpcStatusCode.Ok)
        {
            AddFailure(now, status, isRefused: startedAt is null, hasCallerLeft);
        }

        if (startedAt is not { } start)
        {
            return null;
        }

        var duration = time.GetElapsedTime(start, now);
        Interlocked.Increment(ref _open[CallCounts.FirstBucketCell + DurationHistogram.BucketOf(duration)]);
        return duration;
    }

    /// <summary>Returns the calls of the window. Their interval is at least a second.</summary>
    public CallCounts Read()
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            Advance(now);
            List<Slice> slices = [.. _closed, new Slice(_openSecond, ReadOpen())];
            var start = slices[0].Second * time.TimestampFrequency;
            var alarmAt = Math.Min(Volatile.Read(ref _alarmAt), now);
            var hasRecovered = slices.Exists(slice => slice.Second > alarmAt / time.TimestampFrequency && slice.HasSuccess);
            var counts = new CallCounts
            {
                Interval = FindInterval(time.GetElapsedTime(start, now), slices.Sum(static slice => slice.Calls)),
                Alarm = alarmAt >= start ? (_alarm, time.GetElapsedTime(alarmAt, now), hasRecovered) : null,
            };
            slices.ForEach(slice => counts.Add(slice.Cells));
            return counts;
        }
    }

    /// <summary>Returns all calls since the start. An observer of 0.6 subtracts two such readings.</summary>
    public CallCounts ReadAll()
    {
        lock (_gate)
        {
            var counts = new CallCounts();
            counts.Add(_allClosed);
            counts.Add(ReadOpen());
            return counts;
        }
    }

    /// <summary>
    /// The window begins with a call, so it lacks the gap before that call. Without that gap, a rare call that has just ended
    /// would count as one call a second.
    /// </summary>
    private static TimeSpan FindInterval(TimeSpan sinceFirstCall, long calls)
    {
        if (calls < 2)
        {
            return TimeSpan.FromSeconds(MaxSeconds);
        }

        return TimeSpan.FromSeconds(Math.Min(Math.Max(1, sinceFirstCall.TotalSeconds) * calls / (calls - 1), MaxSeconds));
    }

    private static int CellOf(RpcStatusCode status) => Math.Clamp((int)status, 0, CallCounts.MaxStatus);

    private void AddFailure(long now, RpcStatusCode status, bool isRefused, bool hasCallerLeft)
    {
        if (status == RpcStatusCode.Cancelled && !hasCallerLeft)
        {
            Interlocked.Increment(ref _open[CallCounts.CancelledByServerCell]);
        }

        if (isRefused && status.IsError())
        {
            Interlocked.Increment(ref _open[CallCounts.FirstRefusalCell + CellOf(status)]);
        }

        if (status.NeedsAction() && (refusalsNeedAction || !isRefused))
        {
            _alarm = status;
            Volatile.Write(ref _alarmAt, now);
        }
    }

    private (int Cell, int Count)[] ReadOpen() => [.. _open.Index().Where(static cell => cell.Item > 0)];

    private void TryAdvance(long now)
    {
        try
        {
            lock (_gate)
            {
                Advance(now);
            }
        }
        catch (OutOfMemoryException)
        {
            // The caller needs its outcome more than an exact window. The next call tries again.
        }
    }

    private void Advance(long now)
    {
        if (now < _openUntil)
        {
            return;
        }

        if (ReadOpen() is [_, ..] cells)
        {
            Close(cells);
        }

        _openSecond = now / time.TimestampFrequency;
        Volatile.Write(ref _openUntil, (_openSecond + 1) * time.TimestampFrequency);
        _closed.RemoveRange(0, _closed.FindLastIndex(slice => slice.LastShown < _openSecond) + 1);
    }

    private void Close((int Cell, int Count)[] cells)
    {
        _closed.Add(new Slice(_openSecond, cells));

        // A call that is counted meanwhile stays for the next slice.
        foreach (var (cell, count) in cells)
        {
            Interlocked.Add(ref _open[cell], -count);
        }

        _allClosed.Add(cells);
        var calls = 0L;
        for (var slices = 1; slices <= _closed.Count; slices++)
        {
            calls += _closed[^slices].Calls;
            if (slices >= EnoughSlices && calls >= EnoughCalls)
            {
                _closed.RemoveRange(0, _closed.Count - slices);
                var seconds = _openSecond - _closed[0].Second + 1;
                _closed.ForEach(slice => slice.LastShown = Math.Min(slice.LastShown, slice.Second + seconds));
                return;
            }
        }
    }

    private sealed class Slice(long second, (int Cell, int Count)[] cells)
    {
        public long Second { get; } = second;

        public (int Cell, int Count)[] Cells { get; } = cells;

        public long Calls { get; } = cells.Where(static c => c.Cell <= CallCounts.MaxStatus).Sum(static c => (long)c.Count);

        public bool HasSuccess => Cells is [((int)RpcStatusCode.Ok, _), ..];

        /// <summary>The last second in which the window has this slice.</summary>
        public long LastShown { get; set; } = second + MaxSeconds - 1;
    }
}
