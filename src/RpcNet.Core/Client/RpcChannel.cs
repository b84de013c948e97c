using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client.Internal;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Client;

/// <summary>Makes calls to a target: one server, all addresses of a name, or the members of a cluster.</summary>
/// <remarks>
/// <para>
/// Connects on the first call (or with <see cref="ConnectAsync"/>), and reconnects when a connection is lost. With several servers it
/// balances the calls, avoids servers that fail, and retries a failed call on another server if that can't run the call twice.
/// </para>
/// <para>All members may be called concurrently. A process needs only one channel per target.</para>
/// <para>
/// A connection closes after 30 s without calls. Dispose the channel when you're done. Otherwise it follows its target's servers until
/// a garbage collection finds that the channel, its clients and its calls are no longer in use.
/// </para>
/// </remarks>
public sealed partial class RpcChannel : RpcInvoker, IAsyncDisposable
{
    private readonly ChannelContext _context;
    private readonly ClientFilters _filters;
    private readonly RpcInvoker _invoker;
    private readonly EndpointSelector _selector;
    private readonly SubchannelPool _subchannels;
    private readonly Lock _gate = new();
    private EventHandler<RpcChannelStateChange>? _stateChanged;
    private bool _isSubscribed;
    private bool _isClosed;

    /// <summary>Creates a channel. It doesn't connect yet.</summary>
    /// <param name="transport">The QUIC engine.</param>
    /// <param name="options">The target, and how to connect to it and call it.</param>
    /// <param name="loggerFactory">Where to log.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="random">The source of random choices and jitter.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    public RpcChannel(
        ITransport transport,
        RpcChannelOptions options,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        Random? random = null)
    {
        ArgumentNullException.ThrowIfNull(transport);
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var time = timeProvider ?? TimeProvider.System;
        var logger = SafeLogger.Create<RpcChannel>(loggerFactory);
        random ??= new Random(unchecked((int)time.GetTimestamp()));
        Target = options.Target;
        _subchannels = Target.Subchannels ?? CreateSubchannels(transport, options, logger, time, random);
        _selector = Target.CreateSelector?.Invoke(options.Balancing) ?? CreateSelector(transport, options, logger, time, random);
        _context = new ChannelContext(_selector, _subchannels, options, logger);
        _filters = new ClientFilters(options);
        _invoker = _filters.Wrap(new ChannelInvoker(_context));
        if (Target.Subchannels is null)
        {
            _subchannels.Follow(_selector.Pool);
        }
    }

    /// <summary>Raised when a connection to one of the target's servers changes its state. Handlers must not block.</summary>
    /// <remarks>A connected channel that has a handler stays open until it's disposed.</remarks>
    internal event EventHandler<RpcChannelStateChange>? StateChanged
    {
        add
        {
            lock (_gate)
            {
                _stateChanged += value;
                UpdateSubscription();
            }
        }

        remove
        {
            lock (_gate)
            {
                _stateChanged -= value;
                UpdateSubscription();
            }
        }
    }

    /// <summary>Raised for each decision about the target's servers, while the call waits.</summary>
    internal event Action<RoutingDecision>? DecisionMade
    {
        add => _selector.Pool.DecisionMade += value;
        remove => _selector.Pool.DecisionMade -= value;
    }

    /// <summary>What the channel calls.</summary>
    public RpcTarget Target { get; }

    /// <summary>The target's known servers.</summary>
    public ImmutableArray<RpcEndpoint> Endpoints => _selector.Endpoints;

    /// <summary>Whether a connection is ready for calls. False after 30 s without calls, until the next call connects again.</summary>
    public bool IsReady => !_context.IsClosed && Endpoints.Any(_subchannels.IsConnected);

    /// <summary>Unary calls in flight on this channel's connections. Streams aren't counted.</summary>
    public int CallsInFlight => Connections.Sum(static c => c.CallsInFlight);

    /// <summary>Frames received for calls that had already ended, on the open connections.</summary>
    internal long LateFrames => Connections.Sum(static c => c.LateFrames);

    /// <summary>The memory used by the queues of all lanes.</summary>
    internal long LaneBufferBytes => Connections.Sum(static c => c.LaneBufferBytes);

    /// <summary>Whether the channel is open and has begun to look for its servers.</summary>
    internal bool FollowsServers => !_context.IsClosed && _selector.Pool.IsStarted;

    internal IReadOnlyList<IRpcFilter> Filters => _filters.All;

    internal IEnumerable<ClientConnection> Connections => Endpoints.SelectMany(e => _subchannels.Find(e)?.Connections ?? []);

    /// <summary>Creates a client of a contract.</summary>
    /// <exception cref="InvalidOperationException">The interface isn't a contract.</exception>
    public TService CreateClient<TService>(RpcCallOptions? options = null)
        where TService : class =>
        RpcContracts.Get<TService>().CreateClient(this, options);

    /// <summary>
    /// Finds the target's servers and connects now instead of on the first call. With <paramref name="waitForReady"/>, retries until it
    /// succeeds.
    /// </summary>
    /// <exception cref="RpcFaultException">Unavailable; the message says why.</exception>
    public ValueTask ConnectAsync(bool waitForReady = false, CancellationToken cancellationToken = default) =>
        _context.ConnectAsync(waitForReady, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        _invoker is ChannelInvoker direct // Saves the lookup of a generic virtual method.
            ? direct.InvokeUnaryAsync(method, request, options, cancellationToken)
            : _invoker.InvokeUnaryAsync(method, request, options, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput> input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        _invoker.InvokeClientStreamingAsync(method, request, input, options, cancellationToken);

    /// <inheritdoc/>
    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method,
        TRequest request,
        IAsyncEnumerable<TInput>? input,
        RpcCallOptions? options,
        CancellationToken cancellationToken) =>
        _invoker.InvokeStreaming(method, request, input, options, cancellationToken);

    /// <summary>Closes the connections permanently. Calls in flight and later calls fail with Unavailable and the reason.</summary>
    /// <param name="reason">The end of a sentence, such as "worker-a failed". Only the first call's reason is used.</param>
    public ValueTask AbortAsync(string reason)
    {
        ArgumentException.ThrowIfNullOrEmpty(reason);
        return CloseAsync(reason);
    }

    /// <summary>
    /// Closes the connections. Calls in flight fail with Unavailable, later calls with <see cref="ObjectDisposedException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => CloseAsync(reason: null);

    /// <summary>Creates the connections to a target's servers.</summary>
    internal static SubchannelPool CreateSubchannels(
        ITransport transport, RpcChannelOptions options, ILogger logger, TimeProvider time, Random random) => new(
        (endpoint, stateChanged) =>
        {
            lock (random)
            {
                return new Subchannel(
                    transport,
                    options.For((EndPoint?)endpoint.Resolved.Route ?? endpoint.Address, endpoint.Resolved),
                    logger,
                    time,
                    new Random(random.Next()),
                    stateChanged);
            }
        },
        time,
        logger)
    {
        Options = options,
    };

    /// <returns>Why a server that this channel is connected to isn't a certain member; null if nothing speaks against it.</returns>
    internal string? FindMismatch(ExpectedMember member) => Endpoints.SelectMany(e => _subchannels.Find(e)?.Connections ?? [])
        .Select(connection => member.FindMismatch(connection.Peer.Member)).FirstOrDefault(static reason => reason is not null);

    /// <summary>Creates a client whose calls an advisor retries.</summary>
    internal TService CreateAdvisedClient<TService>(IRetryAdvisor advisor, RpcCallOptions? options = null)
        where TService : class =>
        RpcContracts.Get<TService>().CreateClient(_filters.Wrap(new ChannelInvoker(_context) { Advisor = advisor }), options);

    /// <summary>Lets a test's channel call a test host as any user. Precedes the first call.</summary>
    internal RpcChannel AllowTestUsers()
    {
        _context.ForwardContext = static (_, options) => options?.NamedUser is { } user ? options.WithUser(TestUser.Write(user)) : options;
        return this;
    }

    /// <inheritdoc cref="EndpointPool.Refresh"/>
    internal void RefreshServers() => _selector.Pool.Refresh();

    /// <inheritdoc cref="Connector.IsBackingOff"/>
    internal bool IsBackingOff(RpcEndpoint endpoint) => _subchannels.Find(endpoint) is Subchannel { IsBackingOff: true };

    /// <summary>Ejects a server for a while.</summary>
    internal void Eject(RpcEndpoint endpoint, string reason) => _selector.Health.Eject(endpoint, reason);

    /// <summary>Completes when the target's servers are known. It doesn't connect to them.</summary>
    internal Task ResolveAsync(CancellationToken cancellationToken)
    {
        _selector.Pool.Start();
        return _selector.Pool.Resolved.WaitAsync(cancellationToken);
    }

    private EndpointSelector CreateSelector(ITransport transport, RpcChannelOptions options, ILogger logger, TimeProvider time, Random random)
    {
        var endpoints = new EndpointPool(
            Target.Name, options.Balancing ?? new RpcBalancingOptions(), time, new RandomSource((ulong)random.NextInt64()), logger, localZone: () => options.Zone);
        endpoints.FindCanary = options.FindCanary;
        if (Target.EndPoint is IPEndPoint address)
        {
            endpoints.Fix(address);
        }
        else if (Target.Url is { } url)
        {
            var engine = options.CarrierEngine ?? transport as TcpTransport ?? new TcpTransport(time: time);
            var route = new WebSocketEndPoint(url, engine)
            {
                Resolver = transport,
                Headers = UpgradeHeaders.Create(options.ConfigureUpgrade, options.Services),
            };
            endpoints.Follow(new WebSocketResolver(route, time), _subchannels.IsConnected);
        }
        else
        {
            endpoints.Follow(
                Target.Resolver ?? new HostNameResolver((DnsEndPoint)Target.EndPoint!, transport, time), _subchannels.IsConnected);
        }

        var selector = endpoints.CreateSelector(Target.Name);

        // With subsets, callers would disagree about the owner of a key, and some would know no canary.
        // The delegate must not capture the channel, or the resolver would keep the channel alive.
        (Target.Resolver as ISubsetResolver)?.NeedsAll = () => selector.HasStickyKeys || options.FindCanary?.Invoke() is not null;
        return selector;
    }

    private void OnStateChanged(RpcEndpoint endpoint, RpcChannelStateChange change)
    {
        if (_stateChanged is { } handlers && Endpoints.Contains(endpoint))
        {
            handlers(this, change);
        }
    }

    private ValueTask CloseAsync(string? reason)
    {
        lock (_gate)
        {
            _isClosed = true;
            UpdateSubscription();
        }

        return _context.Lifetime.CloseAsync(reason);
    }

    /// <summary>The subscription keeps the channel alive, so it exists only while there are handlers. Called under the lock.</summary>
    private void UpdateSubscription()
    {
        var isNeeded = _stateChanged is not null && !_isClosed;
        if (isNeeded && !_isSubscribed)
        {
            _subchannels.StateChanged += OnStateChanged;
        }
        else if (!isNeeded && _isSubscribed)
        {
            _subchannels.StateChanged -= OnStateChanged;
        }

        _isSubscribed = isNeeded;
    }
}
