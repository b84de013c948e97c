using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

internal sealed partial class TcpConnection : IWatchedConnection
{
    private readonly TimeSpan _idleTimeout;
    private readonly TcpStall? _stall;
    private LivenessTimer? _timer;
    private long _lastHeard;
    private long _lastPing;
    private long _lastLook;
    private volatile bool _isStalled;
    private bool _wasHeardInStall;
    private bool _isHurried;

    /// <summary>Whether the peer has sent something since this side last did. Then it needs a sign that this side is alive.</summary>
    private bool _owesSign;

    public PeerWatch? Watch { get; }

    public IReadOnlyList<PeerStatus> Hops => Watch is null ? Carrier.Hops : [Watch.Status];

    /// <summary>At a client, where to note that the path may drop large packets.</summary>
    public RecentFailures? Stalls { get; set; }

    private void OnHeard()
    {
        if (_isStalled)
        {
            _wasHeardInStall = true;
            return;
        }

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

            if (!CheckDelivery())
            {
                EndStalled();
                return;
            }

            NoticeUnreadData();
            ExcusePause();
            var silence = _time.GetElapsedTime(Volatile.Read(ref _lastHeard));
            if ((Watch is null ? TimeSpan.MaxValue : Watch.Check(silence)) is not { } nextCheck)
            {
                End(Watch!.DescribeLoss(RemoteEndPoint), new Frame(FrameKind.Fail, (long)Failure.Idle));
                return;
            }

            HurryRetransmissions(Watch?.IsSilent == true);
            if (PingDueIn() <= TimeSpan.Zero)
            {
                Ping();
            }
            else if (_owesSign)
            {
                _pongDue = true;
                WakeSender();
            }

            Arm(_stall?.IsWaiting == true ? Min(nextCheck, TcpStall.CheckInterval) : nextCheck);
        }

        // The pool may have no thread for the sender.
        RunQueuedSender();
    }

    /// <returns>False if the connection must end.</returns>
    private bool CheckDelivery()
    {
        if (_stall is null || Carrier.Socket is not { } socket)
        {
            return true;
        }

        var wasHeard = Interlocked.Exchange(ref _wasHeardInStall, false);
        var delivery = _stall.Check(TcpProgress.Of(socket), _time.GetElapsedTime(0), wasHeard);
        var hasRecovered = _isStalled && delivery == DeliveryState.Works;
        _isStalled = delivery == DeliveryState.Stalled;
        if (hasRecovered)
        {
            OnHeard();
        }

        return delivery == DeliveryState.Works || (_isStalled && Watch!.TryStall());
    }

    // The kernel doubles the time between retransmissions, so calls would go on long after the network is back.
    private void HurryRetransmissions(bool isHurried)
    {
        if (isHurried == _isHurried)
        {
            return;
        }

        _isHurried = isHurried;
        if (Carrier.SocketBelow is { } socket)
        {
            Sockets.HurryRetransmissions(socket, isHurried);
        }

        // If the server's large packets are dropped, so are the signs of life behind them. The next connection uses small ones.
        if (isHurried)
        {
            Stalls?.Add(RemoteEndPoint, TransportError.ConnectionIdle);
        }
    }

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
        if (Watch is { ToleratesSilence: false } && _time.GetElapsedTime(_lastLook, now) > 2 * quarter)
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
