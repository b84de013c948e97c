using RpcNet.Threading;

namespace RpcNet.Framing;

/// <summary>A process's steady clock as it travels: milliseconds since any start, modulo 2³².</summary>
internal readonly struct WireClock(StallMonitor stalls)
{
    // Every request is converted, and multiplying is faster than dividing.
    private readonly double _millisecondsPerUnit = 1000.0 / stalls.Time.TimestampFrequency;

    /// <summary>Null for an application's own clock, which may stand still while the peer's runs.</summary>
    public uint? Now => stalls.IsEnabled ? Read(stalls.Time.GetTimestamp()) : null;

    public uint Read(long timestamp) => (uint)double.ConvertToIntegerNative<long>(timestamp * _millisecondsPerUnit);
}
