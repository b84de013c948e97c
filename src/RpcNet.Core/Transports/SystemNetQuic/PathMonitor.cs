using System.Net.Quic;
using System.Runtime.Versioning;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Polls msquic's statistics while a connection sends data. It keeps the last values, because asking msquic waits for its worker thread, and
/// reports a connection whose data doesn't get through.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class PathMonitor : IDisposable
{
    // A little longer than the interval of a SilenceMonitor, whose polls then serve both.
    private const int PollsPerIdleTimeout = 7;

    // Enough for a restarted peer to answer with a stateless reset, which must be shorter (RFC 9000 section 10.3).
    private const ushort PingPadding = 64;

    private static readonly TimeSpan s_longestInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly RepeatedLossDetector _losses = new();
    private readonly MissingAckDetector _acks = new();
    private readonly MsQuicParameters _parameters;
    private readonly Func<TimeSpan> _getIdleTimeout;
    private readonly Action<DeliveryState> _onUndelivered;
    private readonly bool _isServer;
    private readonly LivenessTimer _timer;
    private PathMeasurement _measurement;
    private PathCounts _totals;
    private TimeSpan _activeAt;
    private long _written;
    private volatile bool _isPolling;

    public PathMonitor(QuicConnection connection, bool isServer, Func<TimeSpan> getIdleTimeout, Action<DeliveryState> onUndelivered)
    {
        _parameters = new MsQuicParameters(connection);

        // msquic repeats a lost PING together with lost data. At full size, it would take even small answers with it
        // whenever the path drops large packets, and the detectors wouldn't notice that.
        _parameters.SetPingPadding(PingPadding);
        _getIdleTimeout = getIdleTimeout;
        _isServer = isServer;
        _onUndelivered = onUndelivered;
        _timer = new LivenessTimer(TimeProvider.System, () => Poll());
    }

    public PathMeasurement Measurement
    {
        get
        {
            lock (_gate)
            {
                return _measurement;
            }
        }
    }

    /// <summary>The application is about to write to a stream. Any thread.</summary>
    public void OnWriting(int bytes)
    {
        Interlocked.Add(ref _written, bytes);
        if (!_isPolling)
        {
            _isPolling = true;
            _timer.Set(GetInterval(_getIdleTimeout()));
        }
    }

    /// <summary>Reads the statistics; null if the connection is disposed. Only for the thread of <see cref="LivenessTimer"/>.</summary>
    public MsQuicStatistics? Poll()
    {
        // A write from now on sets the timer itself, and an earlier one is in the totals.
        _isPolling = false;
        if (_parameters.ReadStatistics() is not { } statistics)
        {
            return null;
        }

        lock (_gate)
        {
            _measurement = new(statistics.MinRoundTrip, statistics.LostPackets);
        }

        var now = TimeProvider.System.GetElapsedTime(0);
        var totals = statistics.GetCounts(Interlocked.Read(ref _written));
        if (totals.WrittenBytes != _totals.WrittenBytes || totals.SentBytes != _totals.SentBytes)
        {
            _activeAt = now;
        }

        _totals = totals;
        var idleTimeout = _getIdleTimeout();
        var interval = GetInterval(idleTimeout);
        var delivery = CheckDelivery(now, idleTimeout);
        if (delivery != DeliveryState.Works)
        {
            _onUndelivered(delivery);
        }
        else if (now - _activeAt < (idleTimeout > interval ? idleTimeout : interval))
        {
            _isPolling = true;
            _timer.Set(interval);
        }

        return statistics;
    }

    public void Dispose() => _timer.Dispose();

    private DeliveryState CheckDelivery(TimeSpan now, TimeSpan idleTimeout)
    {
        if (idleTimeout == Timeout.InfiniteTimeSpan)
        {
            return DeliveryState.Works;
        }

        var losesData = _losses.AddSample(now, _totals, idleTimeout);
        var getsNoAcks = _acks.AddSample(now, _totals, idleTimeout);

        // A client that hears acknowledgements makes no new connection. So a server can't wait unless small packets are lost too.
        if (losesData || (getsNoAcks && _isServer && !_acks.HasSentSmallPackets))
        {
            return DeliveryState.Broken;
        }

        return getsNoAcks ? DeliveryState.Stalled : DeliveryState.Works;
    }

    private static TimeSpan GetInterval(TimeSpan idleTimeout) =>
        idleTimeout == Timeout.InfiniteTimeSpan || idleTimeout / PollsPerIdleTimeout > s_longestInterval
            ? s_longestInterval
            : idleTimeout / PollsPerIdleTimeout;
}
