namespace RpcNet.Threading;

/// <summary>
/// Implemented by the clock of a process in virtual time. Like the system's clock, it runs at the pace of the peers' clocks,
/// and its timers are late only if the process has stalled.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
internal interface ISimulatedProcess
{
    /// <summary>
    /// Returns a task that completes when the process has read all that was sent to it, while the clock stands still.
    /// Returns null if messages take time, as on a real network.
    /// </summary>
    Task? TryCatchUpAtOnce();
}
