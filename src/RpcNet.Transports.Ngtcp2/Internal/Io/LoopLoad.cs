namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Measures how busy a loop is. A loop is crowded if its connections often wait for each other, so that more threads would help.
/// One connection never crowds a loop, and neither does one call at a time. Times are in nanoseconds.
/// </summary>
internal sealed class LoopLoad
{
    /// <summary>Work that takes less than this share of one thread's time hardly waits, and is cheapest on one thread.</summary>
    public const double BusyShare = 1 / 3.0;

    /// <summary>Long enough that a burst of packets doesn't start threads.</summary>
    public const ulong Period = 250_000_000;

    private ulong _periodBegan;
    private ulong _sharedTime;

    /// <summary>The time of all turns so far. Any thread.</summary>
    public ulong BusyTime { get; private set; }

    /// <summary>Counts a turn of the loop. Returns true at the end of each period in which the loop was crowded.</summary>
    /// <param name="began">When the turn began.</param>
    /// <param name="ended">When it ended.</param>
    /// <param name="connections">The number of connections that had work when the turn began.</param>
    public bool AddTurn(ulong began, ulong ended, int connections)
    {
        BusyTime += ended - began;
        if (connections > 1)
        {
            _sharedTime += ended - began;
        }

        var elapsed = ended - _periodBegan;
        if (elapsed < Period)
        {
            return false;
        }

        var isCrowded = _sharedTime > BusyShare * elapsed;
        _periodBegan = ended;
        _sharedTime = 0;
        return isCrowded;
    }
}
