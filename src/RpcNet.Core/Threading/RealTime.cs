namespace RpcNet.Threading;

internal static class RealTime
{
    /// <summary>Whether a thread can wait for the clock by sleeping. Any other clock must fire its own timers.</summary>
    public static bool IsRealTime(this TimeProvider time) => time == TimeProvider.System;
}
