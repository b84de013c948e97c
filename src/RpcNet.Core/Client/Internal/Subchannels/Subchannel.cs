using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>The connections to one server, and the calls on them.</summary>
/// <remarks>
/// Connects on the first call (or with <see cref="ConnectAsync"/>), and reconnects with back-off and jitter when a
/// connection is lost. Calls in flight on a lost connection fail with <see cref="RpcStatusCode.Unavailable"/>, and
/// <see cref="RpcFaultException.MayHaveExecuted"/> says whether the handler may have run.
/// </remarks>
internal sealed partial class Subchannel : ISubchannel
{
    private readonly RpcChannelOptions _options;
    private readonly Connector[] _connectors;
    private readonly ILogger _logger;
    private readonly ForwardedCalls _forwarded;
    private readonly ForwardedCalls _builtIn;
    private readonly Subchannel _main;
    private uint _next;
    private uint _nextAwaited;

    /// <param name="transport">The QUIC engine.</param>
    /// <param name="options">Options for one server (<see cref="RpcChannelOptions.For"/>).</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The source of jitter.</param>
    /// <param name="stateChanged">Called when a connection changes its state. Must not block.</param>
    /// <param name="main">Null, or the subchannel for whose forwarded or built-in calls this is one more connection.</param>
    public Subchannel(
        ITransport transport,
        RpcChannelOptions options,
        ILogger logger,
        TimeProvider time,
        Random random,
        Action<RpcChannelStateChange> stateChanged,
        Subchannel? main = null)
    {
        _main = main ?? this;
        var createAdditional = () => new Subchannel(transport, options, logger, time, random, static _ => { }, main: this);
        _forwarded = new ForwardedCalls(this, options, createAdditional, isForBuiltIn: false);
        _builtIn = new ForwardedCalls(this, options, createAdditional, isForBuiltIn: true);
        _options = options;
        Telemetry = new ClientTelemetry(options.EndPoint.ToString() ?? "", options.EndPoint, host: null, time, logger);
        Time = time;
        _logger = logger;
        _connectors = new Connector[IsAdditional ? 1 : options.Connections];
        for (var i = 0; i < _connectors.Length; i++)
        {
            var changes = new StateChanges(stateChanged, options.EndPoint, _logger);
            _connectors[i] = new Connector(transport, options, time, new RandomSource((ulong)random.NextInt64()), changes, _logger);
        }

        _filters = new FilteredSender(options, this);
    }

    public TimeProvider Time { get; }

    public ClientTelemetry Telemetry { get; }

    public bool IsConnected => _connectors[0].Ready is not null || Array.Exists(_connectors, static c => c.Ready is not null);

    public bool IsSteady => Array.Exists(_connectors, static c => c.Ready is { Silence.IsSteady: true });

    public bool IsKnownDown =>
        Array.Exists(_connectors, static c => c.IsKnownDown) && FindOpenConnector() is null;

    public TimeSpan? CrashedAt => _connectors.Max(static c => c.CrashedAt);

    public bool IsBackingOff => Array.Exists(_connectors, static c => c.IsBackingOff);

    public bool IsUnanswered => Array.Exists(_connectors, static c => c.IsUnanswered) && !IsKnownDown;

    public IEnumerable<ClientConnection> Connections =>
        _connectors.Select(static c => c.Usable).OfType<ClientConnection>()
            .Concat(_forwarded.Additional.Concat(_builtIn.Additional).SelectMany(static s => s.Connections));

    /// <summary>The calls that one connection takes at a time; null until the server has said so.</summary>
    public int? CallCapacity => _connectors[0].Usable?.CallCapacity;

    public SlotSettings? Slots => FindOpenConnector()?.Usable?.Peer.Slots;

    public bool IsUnhealthy =>
        Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: true })
        && !Array.Exists(_connectors, static c => c.Usable is { IsServerUnhealthy: false });

    private bool IsAdditional => _main != this;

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

    public void Recall(Func<ICallOwner, bool> filter, string? reason)
    {
        Array.ForEach(_connectors, c => c.Recall(filter, reason));
        _forwarded.Additional.ForEach(s => s.Recall(filter, reason));
        _builtIn.Additional.ForEach(s => s.Recall(filter, reason));
    }

    public async ValueTask CloseAsync(string? reason)
    {
        var closing = Task.WhenAll(_forwarded.CloseAsync(reason), _builtIn.CloseAsync(reason));
        foreach (var connection in _connectors)
        {
            await connection.CloseAsync(reason).ConfigureAwait(false);
        }

        await closing.ConfigureAwait(false);
    }

    private ClientConnection? TryGetReady(RpcMethod method, SlotRequest? slot)
    {
        if (_connectors.Length == 1)
        {
            return _connectors[0].Ready;
        }

        if (slot is { ServerId: not 0 } && FindConnectionTo(slot.ServerId) is { } issuer)
        {
            return issuer;
        }

        var start = Interlocked.Increment(ref _next);
        _connectors[start % (uint)_connectors.Length].StartConnecting(isUrgent: false);
        for (var i = 0u; i < _connectors.Length; i++)
        {
            var ready = _connectors[(start + i) % (uint)_connectors.Length].Ready;
            if (ready is not null && (slot is not { OnlyAsks: true } || ready.Peer.Slots?.Limits(method) == true))
            {
                return ready;
            }
        }

        return null;
    }

    /// <summary>Behind a load balancer, the connections to one address can lead to different servers.</summary>
    private ClientConnection? FindConnectionTo(long serverId) =>
        _connectors.Select(static c => c.Ready).FirstOrDefault(c => c?.Peer.Slots?.ServerId == serverId);

    /// <summary>Returns a connection, or fails when the call's time is over.</summary>
    private async ValueTask<ClientConnection> GetConnectionAsync(RpcMethod method, CallSetup setup, CancellationToken cancellationToken)
    {
        if (setup.Owner.IsOrphaned)
        {
            throw Faults.Unavailable($"The channel to {_options.EndPoint} was closed.", mayHaveExecuted: false);
        }

        if (TryGetReady(method, setup.Slot) is { } ready)
        {
            return ready;
        }

        var connector = FindOpenConnector() ?? _connectors[Interlocked.Increment(ref _nextAwaited) % (uint)_connectors.Length];
        using var scope = new DeadlineScope(method, setup.Deadline, cancellationToken);
        scope.ThrowIfEnded(mayHaveExecuted: false);
        try
        {
            return await WaitForConnectionAsync(connector, setup.Owner, scope.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (scope.Token.IsCancellationRequested)
        {
            throw scope.Explain($"connecting to {_options.EndPoint}", connector.LastFailure);
        }
    }

    private async ValueTask<ClientConnection> WaitForConnectionAsync(
        Connector connector, ICallOwner call, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await connector.GetAsync(WaitOf(call), cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException) when (call.ConnectionWait == ConnectionWait.Once && MeetsSilence(connector))
            {
                await Task.Delay(Connector.UrgentBackOff, Time, CancellationToken.None)
                    .WaitAsync(cancellationToken).ConfigureAwait(false);
                connector.StartConnecting(isUrgent: true);
            }
        }
    }

    /// <summary>An open connection shows that the server exists, so a further one that gets no answer has met silence.</summary>
    private bool MeetsSilence(Connector connector) => connector.IsUnanswered && _main.FindOpenConnector() is not null;

    /// <summary>Returns a connector whose connection takes new calls, now or after a silence.</summary>
    private Connector? FindOpenConnector() => Array.Find(_connectors, static c => c.Usable is not null);

    /// <summary>The picker has waited only for the channel's own connections.</summary>
    private ConnectionWait WaitOf(ICallOwner call) =>
        IsAdditional && call.ConnectionWait == ConnectionWait.None ? ConnectionWait.Once : call.ConnectionWait;
}
