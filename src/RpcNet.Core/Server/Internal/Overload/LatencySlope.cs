namespace RpcNet.Server.Internal;

/// <summary>
/// Finds out whether more calls at a time bring more answers. It fits log(latency) to log(calls at a time) by least
/// squares. At a slope of 1, twice the calls take twice as long. At a slope of 0, they bring twice the answers.
/// </summary>
internal sealed class LatencySlope
{
    /// <summary>A queue gives at least this slope, even if a few other methods fill it too.</summary>
    private const double QueueSlope = 0.25;

    /// <summary>Fewer calls give a slope that is mostly noise.</summary>
    private const int MinCalls = 12;

    /// <summary>The fit covers about the last eight rounds.</summary>
    private const double KeptPerRound = 7.0 / 8;

    private double _count;
    private double _x;
    private double _y;
    private double _xx;
    private double _xy;

    /// <summary>Whether the latency hardly depends on the calls at a time, so that a limit costs answers.</summary>
    public bool IsFlat => _count >= MinCalls && Covariance < QueueSlope * Variance;

    private double Covariance => _xy - (_x * _y / _count);

    private double Variance => _xx - (_x * _x / _count);

    /// <param name="calls">The calls that had a slot when the call started, including itself.</param>
    /// <param name="latency">Greater than zero.</param>
    public void Add(int calls, TimeSpan latency)
    {
        var x = Math.Log(calls);
        var y = Math.Log(latency.TotalSeconds);
        _count++;
        _x += x;
        _y += y;
        _xx += x * x;
        _xy += x * y;
    }

    public void OnRoundEnded()
    {
        _count *= KeptPerRound;
        _x *= KeptPerRound;
        _y *= KeptPerRound;
        _xx *= KeptPerRound;
        _xy *= KeptPerRound;
    }
}
