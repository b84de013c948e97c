using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection
{
    private readonly TimeSpan _idleTimeout;
    private LivenessTimer? _timer;
    private long _lastHeard;
    private long _lastPing;
    private long _lastLook;

    /// <summary>Whether the peer has sent something since this side last did. Then it needs a sign that this side is alive.</summary>
    private bool _owesSign;

    private void StartTimer()
    {
        lock (Gate)
        {
            if (_end is null)
            {
                _lastHeard = _lastPing = _lastLook = _time.GetTimestamp();
                _timer = new LivenessTimer(_time, OnTimer);
                Arm();
            }
        }
    }

    private void OnTimer()
    {
        lock (Gate)
        {
            if (_end is not null)
            {
                return;
            }

            NoticeUnreadData();
            ExcusePause();
            if (Left(_idleTimeout, Volatile.Read(ref _lastHeard)) <= TimeSpan.Zero)
            {
                End(
                    new TransportException(TransportError.ConnectionIdle, $"Nothing was received from {RemoteEndPoint} for {_idleTimeout}."),
                    new Frame(FrameKind.Fail, (long)Failure.Idle));
                return;
            }

            if (PingDueIn() <= TimeSpan.Zero)
            {
                _lastPing = _time.GetTimestamp();
                _pingDue = true;
                WakeSender();
            }
            else if (_owesSign)
            {
                _pongDue = true;
                WakeSender();
            }

            Arm();
        }

        // The pool may have no thread for the sender.
        RunQueuedSender();
    }

    // Data that waits for a thread of the pool is a sign of life too, and may contain a ping.
    private void NoticeUnreadData()
    {
        if (Sockets.HasUnreadData(_socket))
        {
            Volatile.Write(ref _lastHeard, _time.GetTimestamp());
            _owesSign = true;
        }
    }

    // A process that was paused hasn't asked the peer for a sign of life in the meantime. It gets a quarter of the timeout for that.
    private void ExcusePause()
    {
        var now = _time.GetTimestamp();
        var quarter = _idleTimeout / 4;
        if (_idleTimeout != Timeout.InfiniteTimeSpan && _time.GetElapsedTime(_lastLook, now) > 2 * quarter)
        {
            var excused = now - (long)((_idleTimeout - quarter).TotalSeconds * _time.TimestampFrequency);
            Volatile.Write(ref _lastHeard, Math.Max(Volatile.Read(ref _lastHeard), excused));
        }

        _lastLook = now;
    }

    private void Arm()
    {
        // Looks at least four times per idle timeout, so that a peer that only sends hears of this side in time.
        var wait = _idleTimeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : _idleTimeout / 4;
        wait = Min(wait, Min(Left(_idleTimeout, Volatile.Read(ref _lastHeard)), PingDueIn()));
        _timer!.Set(wait);
    }

    private TimeSpan PingDueIn() => Left(Options.GetKeepAliveInterval(_idleTimeout), Math.Max(Volatile.Read(ref _lastHeard), _lastPing));

    private TimeSpan Left(TimeSpan interval, long since) =>
        interval == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : interval - _time.GetElapsedTime(since);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
