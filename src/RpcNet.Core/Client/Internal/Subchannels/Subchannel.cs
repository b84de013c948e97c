using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The connections to one server, and the calls on them.</summary>
/// <remarks>
/// Connects on the first call (or with <see cref="ConnectAsync(bool, CancellationToken)"/>), and reconnects with back-off and jitter when a
/// connection is lost. Calls in flight on a lost connection fail with <see cref="RpcStatusCode.Unavailable"/>, and
/// <see cref="RpcFaultException.MayHaveExecuted"/> says whether the handler may have run.
/// </remarks>
internal sealed partial class ServerChannel : Subchannel
{
    private readonly RpcChannelOptions _options;
    private readonly TimeProvider _time;
    private readonly ChannelConnection[] _connections;
    private readonly RpcPeer _peer;
    private readonly ILogger _logger;
    private uint _next;

    /// <param name="transport">The QUIC engine.</param>
    /// <param name="options">Options for one server (<see cref="RpcChannelOptions.For"/>).</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The source of jitter.</param>
    public ServerChannel(ITransport transport, RpcChannelOptions options, ILogger logger, TimeProvider time, Random random)
    {
        _options = options;
        _peer = RpcPeer.From(options.EndPoint);
        _time = time;
        _logger = logger;
        _connections = new ChannelConnection[options.Connections];
        for (var i = 0; i < _connections.Length; i++)
        {
            _connections[i] = new ChannelConnection(transport, options, _time, new RandomSource((ulong)random.NextInt64()), _logger)
            {
                StateChanged = (state, reason) => StateChanged?.Invoke(new RpcChannelStateChange(state, reason)),
            };
        }

        _pipelines = new FilterPipelines(options.Filters);
    }

    /// <summary>Raised when a connection changes its state. Handlers must not block.</summary>
    public event Action<RpcChannelStateChange>? StateChanged;

    public override bool IsConnected => Array.Exists(_connections, static c => c.Ready is not null);

    /// <summary>Unary calls in flight on this channel. Streams aren't counted.</summary>
    public int CallsInFlight => _connections.Sum(static c => c.Ready?.CallsInFlight ?? 0);

    /// <summary>Frames received for calls that had already ended, on the open connections.</summary>
    public long LateFrames => _connections.Sum(static c => c.Ready?.LateFrames ?? 0);

    /// <summary>The memory used by the queues of all lanes.</summary>
    public long LaneBufferBytes => _connections.Sum(static c => c.Ready?.LaneBufferBytes ?? 0);

    /// <summary>Connects now instead of on the first call. With <paramref name="waitForReady"/>, retries until it succeeds.</summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    public async ValueTask ConnectAsync(bool waitForReady, CancellationToken cancellationToken)
    {
        foreach (var connection in _connections)
        {
            await connection.GetAsync(waitForReady, cancellationToken).ConfigureAwait(false);
        }
    }

    public override ValueTask ConnectAsync(CancellationToken cancellationToken) => ConnectAsync(waitForReady: false, cancellationToken);

    public override async ValueTask CloseAsync(string? reason)
    {
        foreach (var connection in _connections)
        {
            await connection.CloseAsync(reason).ConfigureAwait(false);
        }
    }

    private ClientConnection? TryGetReady()
    {
        if (_connections.Length == 1)
        {
            return _connections[0].Ready;
        }

        var start = Interlocked.Increment(ref _next);
        _connections[start % (uint)_connections.Length].StartConnecting();
        for (var i = 0u; i < _connections.Length; i++)
        {
            if (_connections[(start + i) % (uint)_connections.Length].Ready is { } ready)
            {
                return ready;
            }
        }

        return null;
    }

    private ValueTask<ClientConnection> GetConnectionAsync(RpcCallOptions? options, CancellationToken cancellationToken) =>
        TryGetReady() is { } ready
            ? new(ready)
            : _connections[Interlocked.Increment(ref _next) % (uint)_connections.Length]
                .GetAsync(options?.WaitForReady ?? false, cancellationToken);
}
