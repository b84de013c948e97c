using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Testing.InMemory;

/// <summary>
/// Says when one end of a connection must ping its peer, and when the peer is lost. It owns the timer, the
/// <see cref="PeerWatch"/> and the times of the last signs of life. The connection's lock guards it.
/// </summary>
internal sealed class InMemoryLiveness(TransportConnectionOptions options, TimeProvider time) : IDisposable
{
    private ITimer? _timer;
    private long _lastHeard;
    private long _lastPing;

    /// <summary>Null without an idle timeout, and before <see cref="Start"/>.</summary>
    public PeerWatch? Watch { get; private set; }

    public bool ToleratesSilence => Watch?.ToleratesSilence == true;

    public bool IsPingDue => PingDueIn() <= TimeSpan.Zero;

    public TimeSpan Silence => time.GetElapsedTime(_lastHeard);

    public void Start(TimeSpan idleTimeoutOfPeer, Action onTimer)
    {
        var idleTimeout = options.GetIdleTimeout(idleTimeoutOfPeer);
        Watch = idleTimeout == Timeout.InfiniteTimeSpan ? null : new PeerWatch(idleTimeout, time) { CanWait = true };
        _lastHeard = _lastPing = time.GetTimestamp();
        _timer = time.CreateTimer(static action => ((Action)action!)(), onTimer, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Arm(Watch?.OverdueAfter ?? TimeSpan.MaxValue);
    }

    public void OnHeard()
    {
        _lastHeard = time.GetTimestamp();
        Watch?.OnHeard();
    }

    public void OnPing() => _lastPing = time.GetTimestamp();

    /// <summary>Returns the time until the next check, or null if the peer is lost.</summary>
    public TimeSpan? Check(TimeSpan silence) => Watch is null ? TimeSpan.MaxValue : Watch.Check(silence);

    /// <summary>Sets the timer for the next check, or for the next ping if that comes first.</summary>
    public void Arm(TimeSpan nextCheck)
    {
        var wait = TimeSpan.FromTicks(Math.Min(nextCheck.Ticks, PingDueIn().Ticks));
        if (wait != TimeSpan.MaxValue)
        {
            var milliseconds = Math.Ceiling(Math.Max(0, wait.TotalMilliseconds));
            _timer!.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => _timer?.Dispose();

    private TimeSpan PingDueIn() =>
        options.KeepAliveInterval == Timeout.InfiniteTimeSpan
            ? TimeSpan.MaxValue
            : options.KeepAliveInterval - time.GetElapsedTime(Math.Max(_lastHeard, _lastPing));
}
