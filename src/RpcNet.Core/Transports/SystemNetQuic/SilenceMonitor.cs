using System.Net;
using System.Net.Quic;
using System.Runtime.Versioning;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Applies an idle timeout that the handshake didn't announce. msquic's own timer does that until the connection tolerates silence. From then on,
/// the watch decides. msquic doesn't say when a packet arrives, so the monitor polls their number.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class SilenceMonitor : IDisposable
{
    private const int PollsPerIdleTimeout = 8;

    /// <summary>New calls wait for the answer of a doubted peer, so it's noticed sooner.</summary>
    private static readonly TimeSpan s_intervalInDoubt = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly MsQuicParameters _parameters;
    private readonly PathMonitor _path;
    private readonly TimeSpan _keepAliveInterval;
    private readonly Action _onLost;
    private readonly LivenessTimer _timer;
    private readonly UdpPortProbe? _portProbe;
    private readonly SourceAddress? _source;
    private readonly IPEndPoint _server;
    private IPAddress _local;
    private PathCounts _counts;
    private long _probedAt;
    private long _heardAt = TimeProvider.System.GetTimestamp();
    private bool _isStalled;

    public SilenceMonitor(QuicConnection connection, PathMonitor path, TransportConnectionOptions options, Action onLost)
    {
        _parameters = new MsQuicParameters(connection);
        _path = path;
        _keepAliveInterval = options.KeepAliveInterval;
        _onLost = onLost;
        _portProbe = options is TransportConnectOptions ? new UdpPortProbe(connection.RemoteEndPoint) : null;
        _source = options is TransportConnectOptions ? new SourceAddress(TimeProvider.System) : null;
        (_local, _server) = (connection.LocalEndPoint.Address, connection.RemoteEndPoint);
        _timer = new LivenessTimer(TimeProvider.System, Poll);
        Watch = new PeerWatch(options.IdleTimeout, TimeProvider.System)
        {
            CanWait = true,
            Tether = new Tether(),
            Ping = Ping,
            RequestCheck = () => _timer.Set(TimeSpan.Zero),
            TimeoutsChanged = ApplyTimeouts,
        };
        ApplyTimeouts();
    }

    public PeerWatch Watch { get; }

    public static bool IsUsedFor(TransportConnectionOptions options, MsQuicSupport support) =>
        options.DefersIdleTimeout && support.ReachesConnections;

    /// <inheritdoc cref="PeerWatch.TryStall"/>
    /// <remarks>Only for the thread of <see cref="LivenessTimer"/>.</remarks>
    public bool TryStall()
    {
        if (!_isStalled && Watch.ToleratesSilence)
        {
            _isStalled = Watch.TryStall();
        }

        return _isStalled;
    }

    public void Dispose()
    {
        _timer.Dispose();
        _portProbe?.Dispose();
    }

    private void ApplyTimeouts()
    {
        lock (_gate)
        {
            if (Watch.ToleratesSilence)
            {
                _parameters.RemoveTimeouts();
                _timer.Set(TimeSpan.Zero);
            }
            else
            {
                _parameters.SetIdleTimeout(NativeOptions.Silence(Watch.IdleTimeout, _keepAliveInterval).Idle);
            }

            // This packet makes msquic set its idle timer again.
            Ping();
        }
    }

    private void Ping() => _parameters.SetKeepAliveInterval(NativeOptions.Silence(Watch.IdleTimeout, _keepAliveInterval).KeepAlive);

    private void Poll()
    {
        if (!Watch.ToleratesSilence || _path.Poll() is not { } statistics)
        {
            return;
        }

        var counts = statistics.GetCounts(writtenBytes: 0);
        var recent = counts - _counts;
        _counts = counts;
        _isStalled &= recent.ReceivedAcks <= 0;
        if (recent.ReceivedPackets > 0 && !_isStalled)
        {
            _heardAt = TimeProvider.System.GetTimestamp();
            Watch.OnHeard();
        }

        ProbePort();
        if (Watch.Check(TimeProvider.System.GetElapsedTime(_heardAt), statistics.MinRoundTrip) is not { } wait)
        {
            _onLost();
            return;
        }

        FollowRoute();
        var interval = Watch.Status.State == PeerState.Doubted ? s_intervalInDoubt : Watch.IdleTimeout / PollsPerIdleTimeout;
        _timer.Set(wait < interval ? wait : interval);
    }

    private void FollowRoute()
    {
        var isOverdue = Watch.Status.State != PeerState.Alive;
        if (isOverdue && _source?.FindOther(_local, _server) is { } other && _parameters.TrySetLocalAddress(other))
        {
            _local = other;
        }
    }

    /// <summary>Without a working tether, only ICMP tells a crash from silence.</summary>
    private void ProbePort()
    {
        if (Watch.Status.State == PeerState.Alive)
        {
            _portProbe?.Dispose();
            return;
        }

        // A refusal causes a poll at once, which must not cause another probe.
        if (TimeProvider.System.GetElapsedTime(_probedAt) >= Watch.IdleTimeout / (2 * PollsPerIdleTimeout))
        {
            _probedAt = TimeProvider.System.GetTimestamp();
            if (_portProbe?.IsRefused() == true)
            {
                Watch.OnUdpRefused();
            }
        }
    }
}
