namespace RpcNet.Balancing;

/// <summary>The highest value of this quarter of a second and the one before. Racing threads may lose an update.</summary>
internal sealed class RecentPeak(TimeProvider time)
{
    private long _quarter;
    private int _current;
    private int _previous;

    /// <summary>Adds a value, and returns the peak.</summary>
    public int Add(int value)
    {
        var quarter = time.GetTimestamp() / (time.TimestampFrequency / 4);
        if (quarter > _quarter)
        {
            _previous = quarter == _quarter + 1 ? _current : 0;
            _current = 0;
            _quarter = quarter;
        }

        _current = Math.Max(_current, value);
        return Math.Max(_current, _previous);
    }
}
