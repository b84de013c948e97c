using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>
/// Decides whether one side of a connection sends small messages in lanes or on streams of their own. Lanes are cheaper,
/// but a lost packet blocks its lane for a round trip. So lanes are avoided while
/// losses per second · round trip, the share of the time in which a lane is blocked, is noticeable. Thread-safe.
/// </summary>
/// <param name="path">Null if streams wouldn't help, as over TCP.</param>
/// <param name="time">The clock.</param>
internal sealed class LaneChoice(IMeasuredPath? path, TimeProvider time)
{
    // The gap between the two keeps a path with rare losses from switching back and forth.
    private const double LeaveLanesAt = 0.01;
    private const double ReturnToLanesAt = 0.002;

    private const int MeasurementsPerSecond = 10;

    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(5);

    // Below this, waiting for a lost packet costs about as much as waiting for a thread.
    private static readonly TimeSpan ShortestRoundTrip = TimeSpan.FromMilliseconds(1);

    private readonly long _interval = time.TimestampFrequency / MeasurementsPerSecond;
    private long _measuredAt = time.GetTimestamp() - (time.TimestampFrequency / MeasurementsPerSecond);
    private long _losses;
    private double _blockedShare;
    private volatile bool _avoidsLanes;

    /// <summary>Whether the next small message should get a stream of its own.</summary>
    public bool ShouldAvoidLanes()
    {
        if (path is null)
        {
            return false;
        }

        var now = time.GetTimestamp();
        var last = Volatile.Read(ref _measuredAt);
        if (now - last >= _interval && Interlocked.CompareExchange(ref _measuredAt, now, last) == last)
        {
            Update(path.MeasurePath(), time.GetElapsedTime(last, now));
        }

        return _avoidsLanes;
    }

    private void Update(PathMeasurement measurement, TimeSpan elapsed)
    {
        var newLosses = Math.Max(0, measurement.PacketsLost - _losses);
        _losses += newLosses;

        // A lane can't be blocked for longer than the time that has passed, however many packets were lost in it.
        var blocked = measurement.RoundTrip < ShortestRoundTrip ? 0 : Math.Min(1, newLosses * (measurement.RoundTrip / elapsed));
        var weight = 1 - Math.Exp(-elapsed / Memory);
        _blockedShare += weight * (blocked - _blockedShare);
        _avoidsLanes = _blockedShare >= (_avoidsLanes ? ReturnToLanesAt : LeaveLanesAt);
    }
}
