using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Testing.InMemory;

internal sealed partial class InMemoryConnection : IWatchedConnection
{
    private ITimer? _timer;
    private TimeSpan _idleTimeout;
    private long _lastHeard;
    private long _lastPing;

    public PeerWatch? Watch { get; private set; }

    private TimeProvider Time => _end.Transport.Time;

    private bool IsPeerReachable => !_linkToPeer.IsPartitioned && !_peer._linkToPeer.IsPartitioned && !_peer._end.Transport.IsSuspended;

    private void Start()
    {
        _idleTimeout = _end.Options.GetIdleTimeout(_peer._end.Options.IdleTimeout);
        Watch = _idleTimeout == Timeout.InfiniteTimeSpan ? null : new PeerWatch(_idleTimeout, Time) { CanWait = true };
        _lastHeard = _lastPing = Time.GetTimestamp();
        _timer = Time.CreateTimer(
            static connection => ((InMemoryConnection)connection!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Arm(Watch?.FirstCheck ?? TimeSpan.MaxValue);
    }

    // What arrives is acknowledged, which also resets the sender's idle timeout, unless the link back is cut.
    private void OnReceived()
    {
        // Like the real engines, a side whose own messages are lost counts its peer as silent.
        if (!_linkToPeer.IsPartitioned || Watch?.ToleratesSilence != true)
        {
            _lastHeard = Time.GetTimestamp();
            Watch?.OnHeard();
        }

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

            // This stands for the tether: a machine that can be reached says that its process has ended.
            var hasPeerEnded = _peer._halted || (_peer._gone is not null && _peer._out.IsEmpty);
            if (Watch?.ToleratesSilence == true && hasPeerEnded && IsPeerReachable)
            {
                End(new TransportException(TransportError.ConnectionAborted, $"The process at {RemoteEndPoint} has ended."));
                _out.Dispose();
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

    /// <summary>The other end was killed. This end learns that after a round trip, or when the link is back.</summary>
    private void OnPeerKilled()
    {
        if (_gone is null && !_halted && Watch?.ToleratesSilence == true)
        {
            Arm(_linkToPeer.NextDelay() + _peer._linkToPeer.NextDelay());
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
