using System.Net;

namespace RpcNet.Transports;

/// <summary>
/// Limits one try to connect. An address that doesn't answer may be wrong, so it gets only the timeout. Once the server's
/// machine has answered, the handshake may go on for longer: beginning again would only give a slow server more work.
/// </summary>
internal sealed class ConnectLimit : IDisposable
{
    /// <summary>The largest ConnectTimeout.</summary>
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(5);

    private readonly TimeSpan _timeout;
    private readonly TimeSpan _whenAnswered;
    private readonly Action? _onLate;
    private readonly CancellationTokenSource _timer;
    private readonly CancellationTokenSource _expired;
    private readonly CancellationTokenSource _ended;
    private readonly CancellationTokenRegistration _onTimeout;
    private volatile bool _isAnswered;

    /// <param name="server">A <see cref="CarriedEndPoint"/> gets only the timeout, or limits its own time.</param>
    /// <param name="timeout">The time for an answer.</param>
    /// <param name="factor">How many times as long an answered handshake may take.</param>
    /// <param name="onLate">Called when the timeout is over and the handshake goes on.</param>
    /// <param name="time">The clock.</param>
    /// <param name="stop">Ends the try early.</param>
    public ConnectLimit(EndPoint server, TimeSpan timeout, int factor, Action? onLate, TimeProvider time, CancellationToken stop)
    {
        _timeout = timeout;
        _onLate = onLate;
        _whenAnswered = server is CarriedEndPoint ? timeout : Extend(timeout, factor);
        _expired = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(_expired.Token, stop);
        _timer = new CancellationTokenSource(timeout, time);
        _onTimeout = _timer.Token.UnsafeRegister(_ => OnTimeout(), state: null);
    }

    public CancellationToken Token => _ended.Token;

    public bool HasExpired => _expired.IsCancellationRequested;

    /// <summary>Multiplies a timeout, up to five minutes.</summary>
    public static TimeSpan Extend(TimeSpan timeout, int factor) =>
        timeout > s_longest ? timeout : TimeSpan.FromTicks(Math.Min(factor * timeout.Ticks, s_longest.Ticks));

    /// <summary>Connects to any kind of address. The limit also covers what the caller does next with <see cref="Token"/>.</summary>
    public async ValueTask<ITransportConnection> ConnectAsync(ITransport transport, TransportConnectOptions options)
    {
        options = options.WithLimits(_timeout, _whenAnswered, () => _isAnswered = true);
        var connection = await CarriedEndPoint.ConnectAsync(transport, options, _timer, Token).ConfigureAwait(false);
        _isAnswered = true;
        return connection;
    }

    public void Dispose()
    {
        _onTimeout.Dispose();
        _timer.Dispose();
        _ended.Dispose();
        _expired.Dispose();
    }

    private void OnTimeout()
    {
        if (_isAnswered && _whenAnswered > _timeout)
        {
            _expired.CancelAfter(_whenAnswered - _timeout);
            _onLate?.Invoke();
        }
        else
        {
            _expired.Cancel();
        }
    }
}
