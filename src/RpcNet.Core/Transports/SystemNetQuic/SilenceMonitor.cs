using System.Net.Quic;
using System.Runtime.Versioning;
using RpcNet.Threading;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Applies an idle timeout that the handshake didn't announce. msquic's own timer does that until a tether is attached. From then on, the watch
/// decides. msquic doesn't say when a packet arrives, so the monitor polls their number.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class SilenceMonitor : IDisposable
{
    private const int PollsPerIdleTimeout = 8;

    private readonly Lock _gate = new();
    private readonly MsQuicParameters _parameters;
    private readonly PathMonitor _path;
    private readonly TimeSpan _keepAliveInterval;
    private readonly Action _onLost;
    private readonly LivenessTimer _timer;
    private bool _isPolling;
    private long _packets;
    private long _heardAt;

    public SilenceMonitor(QuicConnection connection, PathMonitor path, TransportConnectionOptions options, Action onLost)
    {
        _parameters = new MsQuicParameters(connection);
        _path = path;
        _keepAliveInterval = options.KeepAliveInterval;
        _onLost = onLost;
        _timer = new LivenessTimer(TimeProvider.System, Poll);
        Watch = new PeerWatch(options.IdleTimeout, new Tether { Attached = StartPolling }) { IdleTimeoutChanged = ApplyIdleTimeout };
        ApplyIdleTimeout();
    }

    public PeerWatch Watch { get; }

    public static bool IsUsedFor(TransportConnectionOptions options) => options.DefersIdleTimeout && MsQuicParameters.IsAvailable;

    public void Dispose() => _timer.Dispose();

    private void ApplyIdleTimeout()
    {
        lock (_gate)
        {
            var (idle, keepAlive) = NativeOptions.Silence(Watch.IdleTimeout, _keepAliveInterval);
            if (_isPolling)
            {
                _parameters.RemoveTimeouts();
                _timer.Set(TimeSpan.Zero);
            }
            else
            {
                _parameters.SetIdleTimeout(idle);
            }

            // The packet that this sends makes msquic set its idle timer again.
            _parameters.SetKeepAliveInterval(keepAlive);
        }
    }

    private void StartPolling()
    {
        lock (_gate)
        {
            _isPolling = true;
            ApplyIdleTimeout();
        }
    }

    private void Poll()
    {
        if (_path.Poll()?.ValidReceivedPackets is { } packets && packets != _packets)
        {
            _heardAt = packets > _packets ? TimeProvider.System.GetTimestamp() : _heardAt;
            _packets = packets;
        }

        if (Watch.Check(TimeProvider.System.GetElapsedTime(_heardAt)) is { } wait)
        {
            var interval = Watch.IdleTimeout / PollsPerIdleTimeout;
            _timer.Set(wait < interval ? wait : interval);
        }
        else
        {
            _onLost();
        }
    }
}
