namespace RpcNet.Server.Internal;

/// <summary>
/// Says how many calls a server takes before their slots are free. Without that, a slot would idle for a round trip
/// after each call. Like a window in TCP, it's the number of calls that the slots can finish in a few round trips.
/// </summary>
/// <remarks>Only short calls count, so that no call waits behind a long job while another server is free.</remarks>
internal sealed class Lookahead(int slots, int maxWaiting)
{
    /// <summary>Half of a connection's calls by default. The other half stays free for other methods.</summary>
    private const int MaxCalls = 512;

    /// <summary>One round trip for the offer, one for a call's input, and one to spare.</summary>
    private const int RoundTripsInLead = 3;

    /// <summary>A call that takes longer loses less than 5 % to the round trip.</summary>
    private const int RoundTripsInWindow = 20;
    private const int KeptRoundTrips = 8;

    /// <summary>On a fast network, waiting at the client costs more than the round trip shows.</summary>
    private static readonly TimeSpan ShortestRoundTrip = TimeSpan.FromMilliseconds(1);

    /// <summary>A busy process reads its connections in bursts, a few milliseconds apart.</summary>
    private static readonly TimeSpan Jitter = TimeSpan.FromMilliseconds(4);

    /// <summary>A client that takes longer was probably paused.</summary>
    private static readonly TimeSpan LongestRoundTrip = TimeSpan.FromSeconds(1);

    private readonly Queue<(TimeSpan At, TimeSpan Duration)> _answers = new();
    private readonly Queue<TimeSpan> _roundTrips = new();
    private TimeSpan _sumOfDurations;
    private int _slots = slots;
    private int _maxWaiting = maxWaiting;

    /// <summary>The most calls that can be ahead of their slots.</summary>
    public int Limit => Math.Min(MaxCalls, _maxWaiting / 2);

    /// <summary>The shortest recent time from an offer until its call had arrived.</summary>
    public TimeSpan RoundTrip { get; private set; } = ShortestRoundTrip;

    /// <summary>The time over which short calls are counted, and for which a call stays ahead of its slot.</summary>
    public TimeSpan Window => RoundTripsInWindow * (RoundTrip + Jitter);

    public void Resize(int slots, int maxWaiting)
    {
        _slots = slots;
        _maxWaiting = maxWaiting;
    }

    public void AddRoundTrip(TimeSpan time)
    {
        _roundTrips.Enqueue(TimeSpan.FromTicks(Math.Clamp(time.Ticks, ShortestRoundTrip.Ticks, LongestRoundTrip.Ticks)));
        if (_roundTrips.Count > KeptRoundTrips)
        {
            _roundTrips.Dequeue();
        }

        RoundTrip = _roundTrips.Min();
    }

    public void AddAnswer(TimeSpan duration, TimeSpan now)
    {
        if (duration < RoundTripsInWindow * RoundTrip)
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
        var lead = RoundTripsInLead * (RoundTrip + Jitter);
        var finishedInLead = _slots * (lead / _sumOfDurations) * _answers.Count;
        return (int)Math.Min(_answers.Count, Math.Ceiling(finishedInLead));
    }

    private void Forget(TimeSpan now)
    {
        while (_answers.TryPeek(out var oldest) && (_answers.Count > Limit || now - oldest.At > Window))
        {
            _sumOfDurations -= _answers.Dequeue().Duration;
        }
    }
}
