namespace RpcNet.Server.Internal;

/// <summary>
/// Says how many calls a server takes before their slots are free. Without that, a slot would idle for a round trip
/// after each call. Like a window in TCP, it's the number of calls that the slots can finish in two round trips.
/// </summary>
/// <remarks>Only short calls count, so that no call waits behind a long job while another server is free.</remarks>
internal sealed class Lookahead(int slots, int maxWaiting)
{
    /// <summary>Half of a connection's calls by default. The other half stays free for other methods.</summary>
    private const int MaxCalls = 512;

    /// <summary>A call that takes more leads than this loses less than 5 % to the round trip.</summary>
    private const int LeadsInWindow = 10;
    private const int KeptRoundTrips = 8;

    /// <summary>On a fast network, waiting at the client costs more than the round trip shows.</summary>
    private static readonly TimeSpan ShortestLead = TimeSpan.FromMilliseconds(10);

    /// <summary>A client that takes longer was probably paused.</summary>
    private static readonly TimeSpan LongestRoundTrip = TimeSpan.FromSeconds(1);

    private readonly int _maxCalls = Math.Min(MaxCalls, maxWaiting / 2);
    private readonly Queue<(TimeSpan At, TimeSpan Duration)> _answers = new();
    private readonly Queue<TimeSpan> _roundTrips = new();
    private TimeSpan _sumOfDurations;

    /// <summary>The shortest recent time from an offer until its call had arrived.</summary>
    public TimeSpan RoundTrip { get; private set; }

    /// <summary>The longest call that is short, and the time over which such calls are counted.</summary>
    public TimeSpan Window => LeadsInWindow * Lead;

    private TimeSpan Lead => TimeSpan.FromTicks(Math.Max(2 * RoundTrip.Ticks, ShortestLead.Ticks));

    public void AddRoundTrip(TimeSpan time)
    {
        _roundTrips.Enqueue(time < LongestRoundTrip ? time : LongestRoundTrip);
        if (_roundTrips.Count > KeptRoundTrips)
        {
            _roundTrips.Dequeue();
        }

        RoundTrip = _roundTrips.Min();
    }

    public void AddAnswer(TimeSpan duration, TimeSpan now)
    {
        if (duration < Window)
        {
            _answers.Enqueue((now, duration));
            _sumOfDurations += duration;
            Forget(now);
        }
    }

    public int CountCalls(TimeSpan now)
    {
        Forget(now);
        if (_sumOfDurations == TimeSpan.Zero)
        {
            return _answers.Count;
        }

        // Each recent answer vouches for at most one call, so the lookahead ends by itself when the answers stop.
        var finishedInLead = slots * (Lead / _sumOfDurations) * _answers.Count;
        return (int)Math.Min(_answers.Count, Math.Ceiling(finishedInLead));
    }

    private void Forget(TimeSpan now)
    {
        while (_answers.TryPeek(out var oldest) && (_answers.Count > _maxCalls || now - oldest.At > Window))
        {
            _sumOfDurations -= _answers.Dequeue().Duration;
        }
    }
}
