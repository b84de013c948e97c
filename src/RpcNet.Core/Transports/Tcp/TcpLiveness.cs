using System.Net;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>
/// Finds out whether the peer is alive and gets this side's data, and shows the peer that this side is alive. It owns the
/// timer, the <see cref="PeerWatch"/> and the times of the last signs of life. Callers hold the connection's lock, unless a
/// member says otherwise.
/// </summary>
/// <param name="bytes">Its carrier is watched, and it gets the time to dial another one.</param>
/// <param name="sender">Sends the signs of life.</param>
/// <param name="options">This side's options.</param>
/// <param name="watch">Null without an idle timeout.</param>
/// <param name="peer">The peer's address.</param>
/// <param name="time">The clock.</param>
internal sealed class TcpLiveness(
    ResumableBytes bytes, FrameSender sender, TransportConnectionOptions options, PeerWatch? watch, IPEndPoint peer, TimeProvider time)
    : IDisposable
{
    private readonly TimeSpan _idleTimeout = watch?.IdleTimeout ?? Timeout.InfiniteTimeSpan;

    /// <summary>The carrier at the last look; null during a break.</summary>
    private Carrier? _carrier;
    private TcpStall? _stall;
    private RecentFailures? _stalls;
    private LivenessTimer? _timer;
    private long _lastHeard;
    private long _lastPing;
    private long _lastLook;
    private volatile bool _isStalled;
    private bool _wasHeardInStall;
    private bool _isHurried;

    /// <summary>If the server's data is stuck, so are its signs of life. The client sees silence, and then perhaps a reset.</summary>
    private bool MayHaveStalled => time.GetElapsedTime(Volatile.Read(ref _lastHeard)) >= watch?.OverdueAfter && _carrier is not null;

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

        Volatile.Write(ref _lastHeard, time.GetTimestamp());
        watch?.OnHeard();
    }

    /// <param name="onTimer">Must call <see cref="CheckDelivery"/> and then <see cref="CheckSilence"/>.</param>
    public void Start(Action onTimer)
    {
        Follow(bytes.Carrier);
        _lastHeard = _lastPing = _lastLook = time.GetTimestamp();
        _timer = new LivenessTimer(time, onTimer);
        Arm(TimeSpan.MaxValue);
    }

    /// <summary>Asks the kernel whether this side's data gets through.</summary>
    /// <returns>The carrier if it must be given up, and otherwise null.</returns>
    public Carrier? CheckDelivery()
    {
        NoticeChangedCarrier();
        if (_stall is null || _carrier is null)
        {
            return null;
        }

        var wasHeard = Interlocked.Exchange(ref _wasHeardInStall, false);
        var delivery = _stall.Check(_carrier.Progress, time.GetElapsedTime(0), wasHeard);
        var hasRecovered = _isStalled && delivery == DeliveryState.Works;
        _isStalled = delivery == DeliveryState.Stalled;
        if (hasRecovered)
        {
            OnHeard();
        }

        var canGoOn = delivery == DeliveryState.Works || (_isStalled && watch!.TryStall());
        if (canGoOn)
        {
            return null;
        }

        _stalls?.Add(peer, TransportError.ConnectionAborted);
        return _carrier;
    }

    /// <summary>
    /// Judges the peer's silence. Unless the peer is lost, it sends the sign of life that is due and sets the timer.
    /// </summary>
    /// <returns>Why the connection must end, or null.</returns>
    public TransportException? CheckSilence()
    {
        NoticeUnreadData();
        ExcusePause();
        var silence = time.GetElapsedTime(Volatile.Read(ref _lastHeard));
        if ((watch is null ? TimeSpan.MaxValue : watch.Check(silence)) is not { } nextCheck)
        {
            return watch!.DescribeLoss(peer);
        }

        var isSilent = watch?.IsSilent == true;
        HurryRetransmissions(isSilent);
        nextCheck = Min(nextCheck, bytes.Check(isSilent ? silence : null));
        if (PingDueIn() <= TimeSpan.Zero)
        {
            _lastPing = time.GetTimestamp();
            sender.SendPing();
        }
        else
        {
            sender.SendSignIfOwed();
        }

        Arm(_stall?.IsWaiting == true ? Min(nextCheck, TcpStall.CheckInterval) : nextCheck);
        return null;
    }

    public void OnEnded(TransportException why)
    {
        if (MayHaveStalled && why.Error != TransportError.Disposed)
        {
            _stalls?.Add(peer, why.Error);
        }

        HurryRetransmissions(isHurried: false);
    }

    /// <summary>Lets the timer repeat work that has run out of memory.</summary>
    public void FireSoon() => _timer?.Set(LivenessTimer.RetryDelay);

    public void Dispose() => _timer?.Dispose();

    // The kernel doubles the time between retransmissions, so calls would go on long after the network is back.
    private void HurryRetransmissions(bool isHurried)
    {
        if (isHurried == _isHurried || _carrier is null)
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
            _stalls?.Add(peer, TransportError.ConnectionIdle);
        }
    }

    // Data that waits for a thread of the pool is a sign of life too, and may contain a ping.
    private void NoticeUnreadData()
    {
        if (_carrier is { HasUnreadData: true })
        {
            OnHeard();
            sender.OweSign();
        }
        else if (_carrier is { ReachesPeer: true })
        {
            OnHeard();
        }
    }

    private void Follow(Carrier? carrier)
    {
        _carrier = carrier;
        _stall = watch is null ? null : new TcpStall(_idleTimeout);
        _isStalled = _isHurried = false;
        if (carrier?.SocketBelow is { } socket)
        {
            Sockets.OutlastPauses(socket);
        }
    }

    // A break counts as silence at once, so that calls go elsewhere as they would after a crash.
    private void NoticeChangedCarrier()
    {
        var carrier = bytes.Carrier;
        if (carrier != _carrier)
        {
            if (MayHaveStalled)
            {
                _stalls?.Add(peer, TransportError.ConnectionAborted);
            }

            Follow(carrier);
            if (carrier is not null)
            {
                OnHeard();

                // The answer has an acknowledgement, which shows that the new carrier delivers.
                sender.SendPing();
            }
        }

        if (carrier is null && bytes.CanContinue)
        {
            watch!.TryStall();
        }
    }

    // A process that was paused hasn't asked the peer for a sign of life in the meantime. It gets a quarter of the timeout for that.
    private void ExcusePause()
    {
        var now = time.GetTimestamp();
        var quarter = _idleTimeout / 4;
        if (watch is { ToleratesSilence: false } && time.GetElapsedTime(_lastLook, now) > 2 * quarter)
        {
            var excused = now - (long)((_idleTimeout - quarter).TotalSeconds * time.TimestampFrequency);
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

    private TimeSpan PingDueIn() => Left(options.GetKeepAliveInterval(_idleTimeout), Math.Max(Volatile.Read(ref _lastHeard), _lastPing));

    private TimeSpan Left(TimeSpan interval, long since) =>
        interval == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : interval - time.GetElapsedTime(since);

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
