using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The connections to one server, and the calls on them.</summary>
/// <remarks>
/// Connects on the first call (or with <see cref="ConnectAsync"/>), and reconnects with back-off and jitter when a
/// connection is lost. Calls in flight on a lost connection fail with <see cref="RpcStatusCode.Unavailable"/>, and
/// <see cref="RpcFaultException.MayHaveExecuted"/> says whether the handler may have run.
/// </remarks>
internal sealed class Subchannel : ISubchannel
{
    private readonly Connector[] _connectors;
    private readonly ConnectionPool _pool;
    private readonly DirectSender _sender;

    /// <param name="transport">The QUIC engine.</param>
    /// <param name="options">Options for one server (<see cref="RpcChannelOptions.For"/>).</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The source of jitter.</param>
    /// <param name="stateChanged">Called when a connection changes its state. Must not block.</param>
    public Subchannel(
        ITransport transport,
        RpcChannelOptions options,
        ILogger logger,
        TimeProvider time,
        Random random,
        Action<RpcChannelStateChange> stateChanged)
    {
        Telemetry = new ClientTelemetry(options.EndPoint.ToString() ?? "", options.EndPoint, host: null, time, logger);
        Time = time;

        // A member keeps its connections within the cluster, which it's certain to need again.
        var isWithinCluster = options.IsServerInCluster && options.Host?.MemberId is not null;
        _connectors = [.. Enumerable.Range(0, options.Connections).Select(_ => CreateConnector(stateChanged, isWithinCluster))];
        _pool = new ConnectionPool(_connectors, () => CreateConnector(static _ => { }, staysOpen: false), options.EndPoint, time, logger);
        _sender = new DirectSender(options.EndPoint, _connectors, _pool, time);

        Connector CreateConnector(Action<RpcChannelStateChange> report, bool staysOpen) =>
            new(transport, options, time, new RandomSource((ulong)random.NextInt64()), new(report, options.EndPoint, logger), logger)
            {
                StaysOpen = staysOpen,
            };
    }

    public TimeProvider Time { get; }

    public ClientTelemetry Telemetry { get; }

    public bool IsConnected => _connectors[0].Ready is not null || Array.Exists(_connectors, static c => c.Ready is not null);

    public bool IsSteady => Array.Exists(_connectors, static c => c.Ready is { Silence.IsSteady: true });

    public bool IsKnownDown =>
        Array.Exists(_connectors, static c => c.IsKnownDown) && Connector.FindOpen(_connectors) is null;

    public TimeSpan? CrashedAt => _connectors.Max(static c => c.CrashedAt);

    public TimeSpan? FailingSince => _connectors.Max(static c => c.FailingSince);

    public bool IsServersOwnAddress => Array.Exists(_connectors, static c => c.IsServersOwnAddress);

    public bool IsBackingOff => Array.Exists(_connectors, static c => c.IsBackingOff);

    public bool IsUnanswered => Array.Exists(_connectors, static c => c.IsUnanswered) && !IsKnownDown;

    public bool WasIdle => Array.Exists(_connectors, static c => c.WasIdle);

    public IEnumerable<ClientConnection> Connections => _pool.Connectors.Select(static c => c.Usable).OfType<ClientConnection>();

    public SlotSettings? Slots => Connector.FindOpen(_connectors)?.Usable?.Peer.Slots;

    public bool IsUnhealthy =>
        Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: true })
        && !Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: false });

    public ValueTask<AttemptResult<TResponse>> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken) =>
        _sender.SendUnaryAsync(method, request, setup, timeout, cancellationToken);

    public async ValueTask<AttemptResult<TOutput>> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        var attempt = await _sender.OpenStreamAsync(method, setup, cancellationToken).ConfigureAwait(false);
        return await StreamAttempt.ClientStreamingAsync(attempt, method, request, input).ConfigureAwait(false);
    }

    public IAsyncEnumerable<AttemptResult<TOutput>> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        CancellationToken cancellationToken) =>
        StreamAttempt.StreamAsync(() => _sender.OpenStreamAsync(method, setup, cancellationToken), method, request, input);

    public void WatchHealth(Action changed) => Array.ForEach(_connectors, c => c.HealthChanged = changed);

    public PendingConnection? StartConnecting(bool isUrgent)
    {
        // Calls wait for all connections. Otherwise a burst would queue on the first one that is ready.
        List<PendingConnection> pending = IsConnected ? [] : [.. _connectors.Select(c => c.StartConnecting(isUrgent)).OfType<PendingConnection>()];
        return pending switch
        {
            [] => null,
            [var only] => only,
            _ => pending[0] with { Ended = Task.WhenAll(pending.Select(static p => Task.WhenAny(p.Ended))) },
        };
    }

    public async ValueTask ConnectAsync(ConnectionWait wait, CancellationToken cancellationToken)
    {
        foreach (var connection in _connectors)
        {
            await connection.GetAsync(wait == ConnectionWait.None && IsConnected ? ConnectionWait.Once : wait, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Recall(Func<ICallOwner, bool> filter, string? reason) => Array.ForEach(_pool.Connectors, c => c.Recall(filter, reason));

    public ValueTask CloseAsync(string? reason) => new(_pool.CloseAsync(reason));
}
