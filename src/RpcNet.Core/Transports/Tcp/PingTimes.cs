namespace RpcNet.Transports.Tcp;

/// <summary>
/// Measures the round trip with pings. A pong doesn't say which ping it answers, so a ping counts only if all earlier ones
/// were answered before it left. Not thread-safe.
/// </summary>
/// <param name="longestWait">After this time, no more answers are expected. The peer may send one pong for several pings.</param>
/// <param name="time">The clock.</param>
internal sealed class PingTimes(TimeSpan longestWait, TimeProvider time)
{
    private int _unanswered;
    private long _lastPing;
    private long? _measuredPing;
    private TimeSpan? _answeredIn;
    private TimeSpan? _lastMeasured;

    /// <summary>Zero until it has been measured.</summary>
    public TimeSpan RoundTrip { get; private set; }

    public void OnPing()
    {
        var now = time.GetTimestamp();
        if (_unanswered == 0 || time.GetElapsedTime(_lastPing, now) > longestWait)
        {
            (_unanswered, _measuredPing) = (0, now);
        }

        _unanswered++;
        _lastPing = now;
    }

    public void OnPong()
    {
        _unanswered = Math.Max(0, _unanswered - 1);
        if (_measuredPing is { } sent)
        {
            (_answeredIn, _measuredPing) = (time.GetElapsedTime(sent), null);
        }

        // A peer that has paused answers several pings with one pong. That time says nothing about the path.
        if (_unanswered == 0 && _answeredIn is { } measured)
        {
            // One slow answer may be due to a short pause.
            RoundTrip = _lastMeasured < measured ? _lastMeasured.Value : measured;
            (_lastMeasured, _answeredIn) = (measured, null);
        }
    }
}
