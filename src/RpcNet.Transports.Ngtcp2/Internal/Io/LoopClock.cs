using RpcNet.Threading;

namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>The time in nanoseconds. The loops of a group share one clock, because connections take their timers along.</summary>
internal sealed class LoopClock(TimeProvider timeProvider)
{
    private readonly long _began = timeProvider.GetTimestamp();
    private readonly long _beganInRealTime = TimeProvider.System.GetTimestamp();

    /// <summary>The system's timestamps are nanoseconds on Linux. Another clock can have any origin, and may stand still.</summary>
    public ulong Read() => (ulong)Math.Max(
        TimeProvider.System.GetTimestamp(),
        timeProvider.IsRealTime() ? 0 : _beganInRealTime + (long)timeProvider.GetElapsedTime(_began).TotalNanoseconds);

    /// <summary>Nanoseconds since 1970, for tokens that must stay valid after a restart with the same key.</summary>
    public ulong ReadWallClock() => (ulong)(timeProvider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100;
}
