using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// The time that libngtcp2 is told, in nanoseconds. It leaves out this process's pauses and the peer's silences. The library would take one for a round trip, and
/// pace and retransmit that slowly afterwards. I/O thread only.
/// </summary>
internal sealed class ConnectionClock(EndpointLoop loop)
{
    private ulong _readAt;
    private ulong _now;

    /// <summary>Set while the peer is silent.</summary>
    public bool IsStopped { get; set; }

    /// <summary>The longest time between two readings while this process runs.</summary>
    public ulong LongestStep { get; set; } = ulong.MaxValue;

    public ulong Now
    {
        get
        {
            var step = loop.Now - _readAt;
            _readAt += step;
            return _now += IsStopped ? 0 : Math.Min(step, LongestStep);
        }
    }

    public void Skip(ulong duration) => _now += duration;

    /// <summary>Converts a time of this clock to the loop's.</summary>
    public ulong ToLoopTime(ulong time) => IsStopped || time == ulong.MaxValue ? ulong.MaxValue : time + (_readAt - _now);
}
