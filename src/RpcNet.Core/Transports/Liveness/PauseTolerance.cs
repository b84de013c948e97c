using System.Net;

namespace RpcNet.Transports.Liveness;

/// <summary>
/// Makes one side of a connection for calls outlive silence. It does nothing if the engine has no
/// <see cref="PeerWatch"/>.
/// </summary>
internal sealed class PauseTolerance : IAsyncDisposable
{
    /// <summary>Well below the time after which a call gives up on a server that is still connecting.</summary>
    private static readonly TimeSpan s_longestWaitForTether = TimeSpan.FromMilliseconds(100);

    private readonly ITransportConnection _connection;
    private readonly PeerWatch? _watch;
    private readonly TimeProvider _time;
    private readonly TimeSpan _pauseTimeout;
    private readonly CancellationTokenSource _ended = new();
    private Task _dialing = Task.CompletedTask;
    private SleepClock.Alarm? _sleep;
    private bool _isDisposed;

    public PauseTolerance(ITransportConnection connection, TimeSpan pauseTimeout, TimeProvider time)
    {
        (_connection, _watch, _time, _pauseTimeout) = (connection, PeerWatch.Of(connection), time, pauseTimeout);
        if (_watch?.Tether is { } tether)
        {
            var acceptor = pauseTimeout == TimeSpan.Zero ? null : tether.GetAcceptor?.Invoke();
            Settings = new((int)_watch.IdleTimeout.TotalMilliseconds, acceptor?.Expect(_watch, _ended.Token) ?? 0, acceptor?.LoopbackPort ?? 0);
        }
    }

    /// <summary>A pause of 30 s, the keep-alive interval before it, and time to wake up.</summary>
    public static TimeSpan DefaultTimeout { get; } = TimeSpan.FromSeconds(40);

    /// <summary>What the peer must be told.</summary>
    public PauseSettings Settings { get; }

    /// <summary>Whether the peer ignores <see cref="Settings"/>, so that it would notice late if this process were killed.</summary>
    public bool IsIgnoredByPeer { get; private set; }

    /// <summary>
    /// Whether this process has slept for about as long as the server waits for it. The server may have ended the connection
    /// without a word, so a new call would be lost.
    /// </summary>
    public bool MayBeForgotten => _sleep is { HasOverslept: true };

    public static bool IsWithinMachine(ITransportConnection connection) =>
        IPAddress.IsLoopback(connection.RemoteEndPoint.Address) || connection.RemoteEndPoint.Address.Equals(connection.LocalEndPoint.Address);

    /// <exception cref="ArgumentOutOfRangeException">The value is negative and not infinite.</exception>
    public static void ThrowIfInvalid(TimeSpan pauseTimeout, string name)
    {
        if (pauseTimeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(pauseTimeout, TimeSpan.Zero, name);
        }
    }

    /// <summary>Starts to tolerate silence, unless the peer's QUIC handshake has announced when it will give up.</summary>
    public void Apply(PauseSettings ofPeer)
    {
        if (_watch?.Tether is null)
        {
            _watch?.SetTimeouts(_watch.IdleTimeout, _pauseTimeout);
            return;
        }

        IsIgnoredByPeer = ofPeer.IdleMilliseconds == 0;
        if (!IsIgnoredByPeer)
        {
            _watch.SetTimeouts(TimeSpan.FromMilliseconds(ofPeer.IdleMilliseconds), _pauseTimeout);
        }
    }

    /// <summary>Begins to watch for this process's sleep, at a client. See <see cref="MayBeForgotten"/>.</summary>
    /// <param name="ofServer">The server's pause timeout; null if it hasn't said, so that it's taken to be this side's.</param>
    public void WatchSleep(TimeSpan? ofServer)
    {
        TimeSpan[] limits = [.. new[] { _pauseTimeout, ofServer ?? _pauseTimeout }.Where(static t => t != Timeout.InfiniteTimeSpan)];
        if (limits is [] || SleepClock.For(_time) is not { } clock)
        {
            return;
        }

        // The server's wait begins with the last keep-alive before the sleep, and the next call needs time to get there.
        _sleep = clock.Watch(limits.Min() - (_watch?.IdleTimeout ?? SleepClock.Shortest));
    }

    /// <summary>Makes <see cref="MayBeForgotten"/> false until the next long sleep.</summary>
    public void IgnorePastSleep() => _sleep?.Reset();

    /// <summary>Applies a server's settings, and attaches the tether that it offers.</summary>
    public async Task AttachAsync(PauseSettings ofServer, CancellationToken cancellationToken)
    {
        Apply(ofServer);

        // A server on another machine can't direct the client to one of the client's own ports.
        var isNear = IsWithinMachine(_connection);
        if (_watch?.Tether is null || ofServer.TetherToken == 0 || (ofServer.TetherPort != 0 && !isNear))
        {
            return;
        }

        var server = ofServer.TetherPort == 0 ? _connection.RemoteEndPoint : new IPEndPoint(IPAddress.Loopback, ofServer.TetherPort);
        var dialer = new TetherDialer(_watch, server, ofServer.TetherToken, _time);
        _dialing = dialer.RunAsync(_ended.Token);

        // The very first call may crash the server. Elsewhere it isn't worth two round trips.
        if (isNear)
        {
            await dialer.FirstAttempt.WaitAsync(s_longestWaitForTether, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void CheckTether() => _watch?.Tether?.KeepAlive();

    public async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _sleep?.Dispose();
            await _ended.CancelAsync().ConfigureAwait(false);
            await _dialing.ConfigureAwait(false);
            _ended.Dispose();
        }
    }
}
