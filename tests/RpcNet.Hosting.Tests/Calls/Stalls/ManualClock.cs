namespace RpcNet.Hosting.Tests.Calls.Stalls;

/// <summary>An application's own clock, whose timestamps move only when the test advances them.</summary>
internal sealed class ManualClock(long frequency) : TimeProvider
{
    private long _now;

    public override long TimestampFrequency => frequency;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    public void Advance(double seconds) => Interlocked.Add(ref _now, (long)(seconds * frequency));
}
