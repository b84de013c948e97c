using RpcNet.Threading;

namespace RpcNet.Hosting.Tests.Calls.Stalls;

/// <summary>The system's clock, until the test stops it. A server's waits then last as long as a busy machine needs.</summary>
internal sealed class StoppableClock : TimeProvider, ISimulatedProcess
{
    private long _offset;
    private long _stoppedAt = long.MaxValue;

    public override long GetTimestamp() => Math.Min(base.GetTimestamp() + Volatile.Read(ref _offset), Volatile.Read(ref _stoppedAt));

    /// <summary>The jump makes every request look late.</summary>
    public void JumpAndStop(int seconds)
    {
        Volatile.Write(ref _offset, seconds * TimestampFrequency);
        Volatile.Write(ref _stoppedAt, GetTimestamp());
    }

    public void Resume() => Volatile.Write(ref _stoppedAt, long.MaxValue);

    public Task? TryCatchUpAtOnce() => null;
}
