namespace RpcNet.Transports.Ngtcp2.Internal.Io;

/// <summary>
/// Decides whether a loop polls before it sleeps. Polling pays only while packets arrive during it. They don't at moderate rates, on long
/// paths, or when the peer waits for the processor that polls.
/// </summary>
internal struct PollingBackoff
{
    /// <summary>If polling never succeeds, a loop tries it once in this many sleeps.</summary>
    public const int MaxPause = 256;

    private int _pause;
    private int _skipped;

    public bool ShouldPoll() => _skipped++ >= _pause;

    public void OnPolled(bool hasReceived) => (_pause, _skipped) = (hasReceived ? _pause / 2 : Math.Min((4 * _pause) + 1, MaxPause), 0);
}
