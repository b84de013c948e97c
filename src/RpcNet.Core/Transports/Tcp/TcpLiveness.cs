using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Finds out whether the peer is alive and gets this side's data, and shows the peer that this side is alive. It owns the
/// timer, the <see cref="PeerWatch"/> and the times of the last signs of life. Callers hold the connection's lock, unless a
/// member says otherwise.
/// </summary>
internal sealed class TcpLiveness : IDisposable
{
    private readonly Carrier _carrier;
    private readonly FrameSender _sender;
    private readonly TransportConnectionOptions _options;
    private readonly TimeProvider _time;
    private readonly TimeSpan _idleTimeout;
    private readonly TcpStall? _stall;
    private readonly SourceAddress? _source;
    private RecentFailures? _stalls;
    private LivenessTimer? _timer;
    private long _lastHeard;
    private long _lastPing;
    private long _lastLook;
    private volatile bool _isStalled;
    private bool _wasHeardInStall;
    private bool _isHurried;

    public TcpLiveness(Carrier carrier, FrameSender sender, TransportConnectionOptions options, PeerSettings peer, TimeProvider time)
    {
        _carrier = carrier;
        _sender = sender;
        _options = options;
        _time = time;
        _idleTimeout = options.GetIdleTimeout(peer.IdleTimeout);
        if (_idleTimeout != Timeout.InfiniteTimeSpan)
        {
            _stall = new TcpStall(_idleTimeout);
            Watch = new PeerWatch(_idleTimeout, time) { CanWait = true };
        }

        if (options is TransportConnectOptions)
        {
            _source = new SourceAddress(time);
        }
    }

    /// <summary>Null without an idle timeout. It needs no lock.</summary>
    public PeerWatch? Watch { get; }

    /// <summary>At a client, says where to note that the path may drop large packets. It needs no lock.</summary>
    public void ReportStallsTo(RecentFailures stalls) => _stalls = stalls;

    /// <summary>Bytes have arrived. It needs no lock.</summary>
    public void OnHeard()
    {
        if (_isStalled)
        {
            _wasHeardInStall = true;
            return;
        }

        Volatile.Write(ref _lastHeard, _time.GetTimestamp());
        Watch?.OnHeard();
    }

    /// <param name="onTimer">Must call <see cref="CheckDelivery"/> and then <see cref="CheckSilence"/>.</param>
    public void Start(Action onTimer)
    {
        if (_carrier.SocketBelow is { } socket)
        {
            Sockets.OutlastPauses(socket);
        }

        _lastHeard = _lastPing = _lastLook = _time.GetTimestamp();
        _timer = new LivenessTimer(_time, onTimer);
        Arm(TimeSpan.MaxValue);
    }

    /// <summary>Asks the kernel whether this side's data gets through.</summary>
    /// <returns>False if the connection must end.</returns>
    public bool CheckDelivery()
    {
        if (_stall is null || _carrier.Socket is not { } socket)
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

        var canGoOn = delivery == DeliveryState.Works || (_isStalled && Watch!.TryStall());
        if (!canGoOn)
        {
            _stalls?.Add(_carrier.RemoteEndPoint, TransportError.ConnectionAborted);
        }

        return canGoOn;
    }

    /// <summary>
    /// Judges the peer's silence. Unless the peer is lost, it sends the sign of life that is due and sets the timer.
    /// </summary>
    /// <returns>Why the connection must end, or null.</returns>
    public TransportException? CheckSilence()
    {
        NoticeUnreadData();
        ExcusePause();
        NoticeChangedRoute();
        var silence = _time.GetElapsedTime(Volatile.Read(ref _lastHeard));
        if ((Watch is null ? TimeSpan.MaxValue : Watch.Check(silence)) is not { } nextCheck)
        {
            return Watch!.DescribeLoss(_carrier.RemoteEndPoint);
        }

        HurryRetransmissions(Watch?.IsSilent == true);
        if (PingDueIn() <= TimeSpan.Zero)
        {
            _lastPing = _time.GetTimestamp();
            _sender.SendPing();
        }
        else
        {
            _sender.SendSignIfOwed();
        }

        Arm(_stall?.IsWaiting == true ? Min(nextCheck, TcpStall.CheckInterval) : nextCheck);
        return null;
    }

    public void OnEnded(TransportException why)
    {
        // If the server's data is stuck, so are its signs of life. The client only sees silence, and then perhaps a reset.
        var silence = _time.GetElapsedTime(Volatile.Read(ref _lastHeard));
        if (why.Error != TransportError.Disposed && silence >= Watch?.OverdueAfter)
        {
            _stalls?.Add(_carrier.RemoteEndPoint, why.Error);
        }

        HurryRetransmissions(isHurried: false);
    }

    /// <summary>Lets the timer repeat work that has run out of memory.</summary>
    public void FireSoon() => _timer?.Set(LivenessTimer.RetryDelay);

    public void Dispose() => _timer?.Dispose();

    // The kernel doubles the time between retransmissions, so calls would go on long after the network is back.
    private void HurryRetransmissions(bool isHurried)
    {
        if (isHurried == _isHurried)
        {
            return;
        }

        _isHurried = isHurried;
        if (_carrier.SocketBelow is { } socket)
        {
            Sockets.HurryRetransmissions(socket, isHurried);
        }

        // If the server's large packets are dropped, so are the signs of life behind them. The next connection uses small ones.
        if (isHurried)
        {
            _stalls?.Add(_carrier.RemoteEndPoint, TransportError.ConnectionIdle);
        }
    }

    // Data that waits for a thread of the pool is a sign of life too, and may contain a ping.
    private void NoticeUnreadData()
    {
        if (_carrier.HasUnreadData)
        {
            OnHeard();
            _sender.OweSign();
        }
    }

    // TCP can't migrate, so each call that starts before the idle timeout would be lost. An answer ends this silence too.
    private void NoticeChangedRoute()
    {
        if (_source is null || Watch is not { IsSilent: false } || _carrier.SocketBelow is not { } socket)
        {
            return;
        }

        if (TcpProgress.Of(socket).IsRetrying && _source.FindOther(_carrier.LocalEndPoint.Address, _carrier.RemoteEndPoint) is not null)
        {
            Watch.TryStall();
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
        var wait = Min(nextCheck, PingDueIn());
        if (_idleTimeout != Timeout.InfiniteTimeSpan)
        {
            // Looks at least four times per idle timeout, so that a peer that only sends hears of this side in time.
            wait = Min(wait, _idleTimeout / 4);
        }

        _timer!.Set(wait);
    }

    private TimeSpan PingDueIn() => Left(_options.GetKeepAliveInterval(_idleTimeout), Math.Max(Volatile.Read(ref _lastHeard), _lastPing));

    private TimeSpan Left(TimeSpan interval, long since) =>
        interval == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : interval - _time.GetElapsedTime(since);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
