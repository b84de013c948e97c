namespace RpcNet.Server.Internal;

/// <summary>
/// Says how many calls a server takes before their slots are free. Without that, a slot would idle for a round trip
/// after each call. Like a window in TCP, it's the number of calls that finish within two round trips.
/// </summary>
/// <remarks>Only short calls count, so that no call waits behind a long job while another server is free.</remarks>
internal sealed class Lookahead(int maxWaiting)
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
    private readonly Queue<TimeSpan> _ends = new();
    private readonly Queue<TimeSpan> _roundTrips = new();

    /// <summary>The shortest recent time from an offer until its call had arrived.</summary>
    public TimeSpan RoundTrip { get; private set; }

    /// <summary>The longest call that is short, and the time over which such calls are counted.</summary>
    public TimeSpan Window => TimeSpan.FromTicks(LeadsInWindow * Math.Max(2 * RoundTrip.Ticks, ShortestLead.Ticks));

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
            _ends.Enqueue(now);
        }

        if (_ends.Count > _maxCalls * LeadsInWindow)
        {
            _ends.Dequeue();
        }
    }

    public int CountCalls(TimeSpan now)
    {
        while (_ends.TryPeek(out var end) && now - end > Window)
        {
            _ends.Dequeue();
        }

        return (_ends.Count + LeadsInWindow - 1) / LeadsInWindow;
    }
}
