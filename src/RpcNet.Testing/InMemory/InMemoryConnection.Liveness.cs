using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Testing.InMemory;

internal sealed partial class InMemoryConnection : IWatchedConnection, IPeerProbe
{
    private ITimer? _timer;
    private TimeSpan _idleTimeout;
    private long _lastHeard;
    private long _lastPing;

    public PeerWatch? Watch { get; private set; }

    bool IPeerProbe.IsProxied => false;

    private TimeProvider Time => _end.Transport.Time;

    void IPeerProbe.Ask()
    {
        // The result is read from the peer's state, so there's nothing to send.
    }

    ProbeResult IPeerProbe.GetResult(TimeSpan sinceAsked) =>
        _peer._halted || _peer._gone is not null ? ProbeResult.Gone
        : _linkToPeer.IsPartitioned || _peer._linkToPeer.IsPartitioned || _peer._end.Transport.IsSuspended ? ProbeResult.Nothing
        : _peer._end.Transport.IsReading ? ProbeResult.Answered
        : ProbeResult.Acknowledged;

    private void Start()
    {
        _idleTimeout = _end.Options.GetIdleTimeout(_peer._end.Options.IdleTimeout);
        Watch = _idleTimeout == Timeout.InfiniteTimeSpan ? null : new PeerWatch(_idleTimeout, this);
        _lastHeard = _lastPing = Time.GetTimestamp();
        _timer = Time.CreateTimer(
            static connection => ((InMemoryConnection)connection!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Arm(Watch?.FirstCheck ?? TimeSpan.MaxValue);
    }

    // What arrives is acknowledged, which also resets the sender's idle timeout, unless the link back is cut.
    private void OnReceived()
    {
        _lastHeard = Time.GetTimestamp();
        Watch?.OnHeard();
        if (!_linkToPeer.IsCut)
        {
            _peer._lastHeard = _peer.Time.GetTimestamp();
            _peer.Watch?.OnHeard();
        }
    }

    private void OnTimer()
    {
        lock (_gate)
        {
            if (_gone is not null)
            {
                return;
            }

            // Sends the PING before checking for idleness: if the clock jumped past both times, the missing PING must not close the
            // connection.
            if (KeepAliveDue() <= TimeSpan.Zero)
            {
                _lastPing = Time.GetTimestamp();
                if (_out.IsEmpty)
                {
                    _out.Send(new Message(MessageKind.Ping, 0, 0));
                }
            }

            var silence = Time.GetElapsedTime(_lastHeard);
            if ((Watch is null ? TimeSpan.MaxValue : Watch.Check(silence)) is not { } nextCheck)
            {
                End(new TransportException(
                    TransportError.ConnectionIdle, $"Nothing was received from {RemoteEndPoint} for {silence}."));
                _out.Dispose();
            }
            else
            {
                Arm(nextCheck);
            }
        }
    }

    private void Arm(TimeSpan nextCheck)
    {
        var wait = TimeSpan.FromTicks(Math.Min(nextCheck.Ticks, KeepAliveDue().Ticks));
        if (wait != TimeSpan.MaxValue)
        {
            var milliseconds = Math.Ceiling(Math.Max(0, wait.TotalMilliseconds));
            _timer!.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
        }
    }

    private TimeSpan KeepAliveDue() =>
        _end.Options.KeepAliveInterval == Timeout.InfiniteTimeSpan
            ? TimeSpan.MaxValue
            : _end.Options.KeepAliveInterval - Time.GetElapsedTime(Math.Max(_lastHeard, _lastPing));
}
