using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection : IWatchedConnection, IPeerProbe
{
    private readonly TimeSpan _idleTimeout;
    private readonly TcpStall? _stall;
    private LivenessTimer? _timer;
    private long _lastHeard;
    private long _lastPing;
    private long _lastLook;

    /// <summary>Whether the peer has sent something since this side last did. Then it needs a sign that this side is alive.</summary>
    private bool _owesSign;

    public PeerWatch? Watch { get; }

    public bool IsProxied { get; }

    /// <summary>At a client, where to note that the path may drop large packets.</summary>
    public RecentFailures? Stalls { get; set; }

    void IPeerProbe.Ask() => Ping();

    ProbeResult IPeerProbe.GetResult(TimeSpan sinceAsked) =>
        Carrier.Socket is { } socket ? TcpAcknowledgements.GetResult(socket, sinceAsked) : ProbeResult.Acknowledged;

    private void OnHeard()
    {
        Volatile.Write(ref _lastHeard, _time.GetTimestamp());
        Watch?.OnHeard();
    }

    private void Ping()
    {
        _lastPing = _time.GetTimestamp();
        _pingDue = true;
        WakeSender();
    }

    private void StartTimer()
    {
        lock (Gate)
        {
            if (_end is null)
            {
                _lastHeard = _lastPing = _lastLook = _time.GetTimestamp();
                _timer = new LivenessTimer(_time, OnTimer);
                Arm(TimeSpan.MaxValue);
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
            var silence = _time.GetElapsedTime(Volatile.Read(ref _lastHeard));
            if ((Watch is null ? TimeSpan.MaxValue : Watch.Check(silence)) is not { } nextCheck)
            {
                End(
                    new TransportException(TransportError.ConnectionIdle, $"Nothing was received from {RemoteEndPoint} for {silence.TotalSeconds:0.#} s."),
                    new Frame(FrameKind.Fail, (long)Failure.Idle));
                return;
            }

            if (CheckProgress() is not { } nextProgressCheck)
            {
                EndStalled();
                return;
            }

            if (PingDueIn() <= TimeSpan.Zero)
            {
                Ping();
            }
            else if (_owesSign)
            {
                _pongDue = true;
                WakeSender();
            }

            Arm(Min(nextCheck, nextProgressCheck));
        }

        // The pool may have no thread for the sender.
        RunQueuedSender();
    }

    private TimeSpan? CheckProgress() => _stall is not null && Carrier.Socket is { } socket
        ? _stall.Check(TcpAcknowledgements.GetProgress(socket), _time.GetElapsedTime(0))
        : TimeSpan.MaxValue;

    // A frame would wait behind the data that doesn't get through. A reset tells the peer at once.
    private void EndStalled()
    {
        var message = $"{RemoteEndPoint} didn't acknowledge data within the idle timeout. The network may drop large packets.";
        Stalls?.Add(RemoteEndPoint, TransportError.ConnectionAborted);
        End(new TransportException(TransportError.ConnectionAborted, message), last: null);
        Carrier.Socket!.Close(timeout: 0);
    }

    // If the server's data is stuck, so are its signs of life. The client only sees silence, and then perhaps a reset.
    private void NoteStall(TransportException end)
    {
        var silence = _time.GetElapsedTime(Volatile.Read(ref _lastHeard));
        if (end.Error != TransportError.Disposed && silence >= Watch?.FirstCheck)
        {
            Stalls?.Add(RemoteEndPoint, end.Error);
        }
    }

    // Data that waits for a thread of the pool is a sign of life too, and may contain a ping.
    private void NoticeUnreadData()
    {
        if (Carrier.HasUnreadData)
        {
            OnHeard();
            _owesSign = true;
        }
    }

    // A process that was paused hasn't asked the peer for a sign of life in the meantime. It gets a quarter of the timeout for that.
    private void ExcusePause()
    {
        var now = _time.GetTimestamp();
        var quarter = _idleTimeout / 4;
        if (Watch is { ToleratesPauses: false } && _time.GetElapsedTime(_lastLook, now) > 2 * quarter)
        {
            var excused = now - (long)((_idleTimeout - quarter).TotalSeconds * _time.TimestampFrequency);
            Volatile.Write(ref _lastHeard, Math.Max(Volatile.Read(ref _lastHeard), excused));
        }

        _lastLook = now;
    }

    private void Arm(TimeSpan nextCheck)
    {
        // Looks at least four times per idle timeout, so that a peer that only sends hears of this side in time.
        var wait = _idleTimeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : _idleTimeout / 4;
        wait = Min(wait, Min(nextCheck, PingDueIn()));
        _timer!.Set(wait);
    }

    private TimeSpan PingDueIn() => Left(Options.GetKeepAliveInterval(_idleTimeout), Math.Max(Volatile.Read(ref _lastHeard), _lastPing));

    private TimeSpan Left(TimeSpan interval, long since) =>
        interval == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : interval - _time.GetElapsedTime(since);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
