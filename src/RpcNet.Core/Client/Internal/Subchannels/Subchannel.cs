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
    private readonly ForwardedCalls _forwarded;
    private readonly ForwardedCalls _builtIn;
    private readonly StreamOverflow _overflow;

    /// <param name="transport">The QUIC engine.</param>
    /// <param name="options">Options for one server (<see cref="RpcChannelOptions.For"/>).</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The source of jitter.</param>
    /// <param name="stateChanged">Called when a connection changes its state. Must not block.</param>
    /// <param name="main">Null, or the subchannel for which this is one more connection.</param>
    public Subchannel(
        ITransport transport,
        RpcChannelOptions options,
        ILogger logger,
        TimeProvider time,
        Random random,
        Action<RpcChannelStateChange> stateChanged,
        Subchannel? main = null)
    {
        var createAdditional = () =>
        {
            // Its callers have different locks, and a Random isn't thread-safe.
            lock (random)
            {
                return new Subchannel(transport, options, logger, time, random, static _ => { }, main: this);
            }
        };
        _forwarded = new ForwardedCalls(this, options, createAdditional, isForBuiltIn: false);
        _builtIn = new ForwardedCalls(this, options, createAdditional, isForBuiltIn: true);
        Telemetry = new ClientTelemetry(options.EndPoint.ToString() ?? "", options.EndPoint, host: null, time, logger);
        Time = time;
        _connectors = new Connector[main is null ? options.Connections : 1];
        for (var i = 0; i < _connectors.Length; i++)
        {
            var changes = new StateChanges(stateChanged, options.EndPoint, logger);
            _connectors[i] = new Connector(transport, options, time, new RandomSource((ulong)random.NextInt64()), changes, logger);
        }

        _overflow = new StreamOverflow(_connectors, options, createAdditional, time, logger);
        Sender = new DirectSender(options.EndPoint, _connectors, (main ?? this)._connectors, _forwarded, _builtIn, _overflow, time);
    }

    public DirectSender Sender { get; }

    public TimeProvider Time { get; }

    public ClientTelemetry Telemetry { get; }

    public bool IsConnected => _connectors[0].Ready is not null || Array.Exists(_connectors, static c => c.Ready is not null);

    public bool IsSteady =>
        Array.Exists(_connectors, static c => c.Ready is { Silence.IsSteady: true } ready && ready.TryWake(timeout: null));

    public bool IsKnownDown =>
        Array.Exists(_connectors, static c => c.IsKnownDown) && Connector.FindOpen(_connectors) is null;

    public TimeSpan? CrashedAt => _connectors.Max(static c => c.CrashedAt);

    public bool IsBackingOff => Array.Exists(_connectors, static c => c.IsBackingOff);

    public bool IsUnanswered => Array.Exists(_connectors, static c => c.IsUnanswered) && !IsKnownDown;

    public IEnumerable<ClientConnection> Connections =>
        _connectors.Select(static c => c.Usable).OfType<ClientConnection>()
            .Concat(Additional.SelectMany(static s => s.Connections));

    /// <summary>The first connection, if it's ready for new calls. An additional subchannel has no other.</summary>
    public ClientConnection? FirstReady => _connectors[0].Ready;

    /// <summary>The calls that one connection takes at a time; null until the server has said so.</summary>
    public int? CallCapacity => _connectors[0].Usable?.CallCapacity;

    public SlotSettings? Slots => Connector.FindOpen(_connectors)?.Usable?.Peer.Slots;

    public bool IsUnhealthy =>
        Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: true })
        && !Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: false });

    private List<Subchannel> Additional => [.. _forwarded.Additional, .. _builtIn.Additional, .. _overflow.Additional];

    public ValueTask<AttemptResult<TResponse>> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method,
        TRequest request,
        CallSetup setup,
        TimeSpan? timeout,
        CancellationToken cancellationToken) =>
        Sender.SendUnaryAsync(method, request, setup, timeout, cancellationToken);

    public async ValueTask<AttemptResult<TOutput>> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        CallSetup setup,
        CancellationToken cancellationToken)
    {
        var attempt = await Sender.OpenStreamAsync(method, setup, cancellationToken).ConfigureAwait(false);
        return await StreamAttempt.ClientStreamingAsync(attempt, method, request, input).ConfigureAwait(false);
    }

    public IAsyncEnumerable<AttemptResult<TOutput>> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        CallSetup setup,
        CancellationToken cancellationToken) =>
        StreamAttempt.StreamAsync(() => Sender.OpenStreamAsync(method, setup, cancellationToken), method, request, input);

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

    public bool TryWake(TimeSpan? timeout)
    {
        foreach (var connector in _connectors)
        {
            if (connector.Ready?.TryWake(timeout) == true)
            {
                return true;
            }
        }

        return false;
    }

    public PendingConnection? StartWaking(TimeSpan? timeout) =>
        !TryWake(timeout) && Array.Find(_connectors, static c => c.Ready is not null) is { Usable: { } resting } connector
            ? new(connector.WakeAsync(resting, timeout), resting.AnswerDueAt) { IsWaking = true }
            : null;

    public async ValueTask ConnectAsync(ConnectionWait wait, CancellationToken cancellationToken)
    {
        foreach (var connection in _connectors)
        {
            await connection.GetAsync(wait == ConnectionWait.None && IsConnected ? ConnectionWait.Once : wait, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Recall(Func<ICallOwner, bool> filter, string? reason)
    {
        Array.ForEach(_connectors, c => c.Recall(filter, reason));
        Additional.ForEach(s => s.Recall(filter, reason));
    }

    public async ValueTask CloseAsync(string? reason)
    {
        var closing = Task.WhenAll(_forwarded.CloseAsync(reason), _builtIn.CloseAsync(reason), _overflow.CloseAsync(reason));
        foreach (var connection in _connectors)
        {
            await connection.CloseAsync(reason).ConfigureAwait(false);
        }

        await closing.ConfigureAwait(false);
    }
}
