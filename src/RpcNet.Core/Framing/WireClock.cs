namespace RpcNet.Framing;

/// <summary>The system's steady clock as it travels: milliseconds since any start, modulo 2³².</summary>
internal static class WireClock
{
    public static readonly long Millisecond = TimeProvider.System.TimestampFrequency / 1000;

    public static uint Read(long timestamp) => (uint)(timestamp / Millisecond);

    /// <summary>Null for any other clock, which may stand still while the peer's runs.</summary>
    public static uint? Read(TimeProvider time) => time == TimeProvider.System ? Read(time.GetTimestamp()) : null;
}
