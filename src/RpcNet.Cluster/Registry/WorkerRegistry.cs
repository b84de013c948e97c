using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Cluster.Registry;
using RpcNet.Diagnostics;
using RpcNet.Lifetime;
using RpcNet.Transports;

namespace RpcNet.Cluster;

/// <summary>
/// The members of this process's cluster that serve calls. It lists them, reports changes, and selects a worker for code that makes the
/// call itself. Other code uses the target <c>cluster:role=worker</c>, which has the same view of the cluster.
/// </summary>
/// <remarks>
/// All members may be called concurrently. "Workers" are the members with the tag <c>role=worker</c>; with a tag expression, methods find
/// any member. The registry connects to workers once the process selects one or reads a worker's load.
/// </remarks>
public sealed partial class WorkerRegistry : IAsyncDisposable
{
    internal const string WorkerTags = "role=worker";

    private const int MaxSelectors = 1024;

    private readonly TagExpression _workerTags = TagExpression.Parse(WorkerTags);
    private readonly IClusterMembership _membership;
    private readonly ConcurrentDictionary<string, EndpointSelector> _selectors = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, TagExpression> _called = new(StringComparer.Ordinal);
    private readonly EndpointSelector _workers;
    private readonly EndpointSelector _members;
    private readonly SubchannelPool? _subchannels;
    private readonly ILogger _logger;
    private readonly HashSet<Worker> _announced = [];
    private readonly Lock _gate = new();
    private bool _started;
    private Task? _disposal;

    /// <summary>Creates a registry for a cluster membership. It does nothing until it's started.</summary>
    /// <param name="membership">The cluster membership. The caller disposes it.</param>
    /// <param name="transport">
    /// The QUIC engine for connections to workers; null for a registry that only counts this process's own calls.
    /// </param>
    /// <param name="connections">How to connect. The target in it is ignored. Required with <paramref name="transport"/>.</param>
    /// <param name="balancing">How workers are chosen and ejected; null uses the defaults.</param>
    /// <param name="loggerFactory">Where to log.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="seed">The seed of all random choices; null uses the clock.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it.</exception>
    internal WorkerRegistry(
        IClusterMembership membership,
        ITransport? transport = null,
        RpcChannelOptions? connections = null,
        RpcBalancingOptions? balancing = null,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        int? seed = null)
        : this(membership, CreateSubchannels(transport, connections, loggerFactory, timeProvider, seed),
            balancing, loggerFactory, timeProvider, seed)
    {
        Endpoints.FindCanary = connections?.FindCanary;
    }

    internal WorkerRegistry(
        IClusterMembership membership,
        SubchannelPool? subchannels,
        RpcBalancingOptions? balancing,
        ILoggerFactory? loggerFactory,
        TimeProvider? timeProvider,
        int? seed)
    {
        ArgumentNullException.ThrowIfNull(membership);
        balancing ??= new RpcBalancingOptions();
        if (balancing.Validate("RpcNet:Cluster:Balancing").FirstOrDefault() is { } complaint)
        {
            throw new ArgumentException(complaint, nameof(balancing));
        }

        var time = timeProvider ?? TimeProvider.System;
        var random = new RandomSource((ulong?)seed ?? (ulong)time.GetTimestamp());
        _membership = membership;
        _logger = SafeLogger.Create<WorkerRegistry>(loggerFactory);
        _watchKey = random.Next();
        Endpoints = new EndpointPool(
            "the cluster", balancing, time, random, _logger,
            resolved => new Worker(this, resolved), () => membership.Local.GetTag("zone"));
        _members = Endpoints.CreateSelector("the cluster's members");
        _workers = AddSelector(_workerTags);
        _subchannels = subchannels;
        _subchannels?.Follow(Endpoints);
        Endpoints.Removed += (change, _) => Remove((Worker)change.Endpoint, change.Reason);
        Endpoints.StateChanged += OnStateChanged;
        Endpoints.ListChanged += OnListChanged;
        Endpoints.DecisionMade += decision => DecisionMade?.Invoke(this, decision);
        _loadTimer = time.CreateTimer(static registry => ((WorkerRegistry)registry!).OnLoadTick(), this, Timeout.InfiniteTimeSpan, LoadTick);
    }

    /// <summary>Raised when a worker was added. Handlers must not block.</summary>
    public event EventHandler<WorkerChange>? WorkerAdded;

    /// <summary>
    /// Raised when a worker left or failed. Its state is then <see cref="RpcEndpointState.Gone"/>. Handlers must not block.
    /// </summary>
    public event EventHandler<WorkerChange>? WorkerRemoved;

    /// <summary>Raised when a worker changed its state. Handlers must not block.</summary>
    public event EventHandler<WorkerChange>? WorkerStateChanged;

    /// <summary>
    /// Raised for each decision about a call or a worker, while the call waits. Handlers must return quickly and must not throw.
    /// </summary>
    internal event EventHandler<RoutingDecision>? DecisionMade;

    /// <summary>All workers in any state, ordered by id.</summary>
    public ImmutableArray<Worker> Workers => ToWorkers(_workers.Endpoints);

    /// <summary>The number of workers.</summary>
    public int Count => _workers.Endpoints.Length;

    /// <summary>All members that are alive or suspect, including those that aren't workers.</summary>
    internal ImmutableArray<Worker> Members => ToWorkers(_members.Endpoints);

    internal EndpointPool Endpoints { get; }

    internal TimeProvider Time => Endpoints.Time;

    internal ILogger Logger => _logger;

    /// <summary>The tag expressions that this process has selected members with. An empty text stands for the workers.</summary>
    internal ICollection<string> CalledTags => _called.Keys;

    internal bool HasHadWorkers { get; private set; }

    /// <summary>The host of the local member.</summary>
    internal LocalHost? Host { get; init; }

    internal string? ClusterName => _membership.Local.ClusterName;

    /// <summary>
    /// Returns the members with certain tags as the target of a channel. The channel uses this registry's view of them and, by default, its
    /// connections.
    /// </summary>
    /// <param name="tags">A tag expression such as "role=worker,gpu=true"; null or empty means "role=worker".</param>
    /// <param name="shareConnections">Whether the channel uses this registry's connections instead of its own.</param>
    /// <exception cref="FormatException">The expression is malformed.</exception>
    public RpcTarget Target(string? tags = null, bool shareConnections = true)
    {
        var expression = string.IsNullOrEmpty(tags) ? _workerTags : TagExpression.Parse(tags);
        AddSelector(expression);
        RememberCalled(tags);
        StartWatchingLoad();
        var name = NameOf(expression);
        return new RpcTarget(name, balancing => Endpoints.CreateSelector(name, e => expression.Matches(e.Tags), balancing), shareConnections ? _subchannels : null);
    }

    /// <summary>Returns the members that match a tag expression, in any state, ordered by id.</summary>
    /// <exception cref="FormatException">The expression is malformed.</exception>
    public ImmutableArray<Worker> WorkersWithTags(string? expression) => ToWorkers(GetSelector(expression).Endpoints);

    /// <summary>Starts to follow the membership. Completes when the current members are known.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposal is not null, this);
            if (_started)
            {
                throw new InvalidOperationException("The registry has already been started.");
            }

            _started = true;
            Endpoints.Follow(
                new MembershipResolver(_membership.SubscribeAsync, Host),
                _subchannels is null ? static _ => false : _subchannels.IsConnected);
            Endpoints.Start();
        }

        await Endpoints.Resolved.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Selects a member. Returns false when none can take a call.</summary>
    /// <param name="expression">A tag expression that the member must match; null matches any worker.</param>
    /// <param name="lease">The selected worker. The call counts as in flight until the lease is disposed.</param>
    /// <exception cref="FormatException">The expression is malformed.</exception>
    public bool TrySelect(string? expression, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out WorkerLease? lease)
    {
        lease = TryLease(expression, []);
        return lease is not null;
    }

    /// <summary>
    /// Selects a member that matches <paramref name="expression"/> (null matches any worker) and isn't in <paramref name="exclude"/>.
    /// </summary>
    /// <exception cref="FormatException">The expression is malformed.</exception>
    /// <exception cref="RpcFaultException">
    /// Unavailable: no member matches, or none of them is ready for calls; the message lists the members there are. ResourceExhausted: all
    /// matching members are at their limit of calls.
    /// </exception>
    public WorkerLease Select(string? expression = null, params ReadOnlySpan<Worker> exclude) =>
        TryLease(expression, exclude) ?? throw GetSelector(expression).CreateFault(exclude);

    /// <summary>Returns the member that listens at an address, or null.</summary>
    public Worker? FindByAddress(IPEndPoint address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return (Worker?)_members.Endpoints.FirstOrDefault(e => e.Address.Equals(address));
    }

    /// <summary>
    /// Reports that a worker can't be reached. The worker is ejected, within the limit on ejections, until the membership removes it or the
    /// ejection ends.
    /// </summary>
    public void ReportFailure(Worker worker, string reason)
    {
        ArgumentNullException.ThrowIfNull(worker);
        Endpoints.All.Eject(worker, reason);
    }

    /// <summary>Stops following the membership and closes the connections to workers.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _disposal ??= StopAsync();
        }

        return new ValueTask(_disposal);
    }

    /// <summary>Returns this registry's connection to a member. Dispose the result after the call.</summary>
    /// <exception cref="RpcFaultException">Unavailable: the member has been removed.</exception>
    internal SubchannelLease Use(Worker member) =>
        _subchannels?.Use(member) ?? throw new InvalidOperationException("The registry was created without a transport.");

    private WorkerLease? TryLease(string? expression, ReadOnlySpan<Worker> exclude)
    {
        StartWatchingLoad();
        var selector = GetSelector(expression);
        RememberCalled(expression);
        return selector.TrySelect(selector.Route(null), exclude, out var endpoint) ? new WorkerLease((Worker)endpoint, selector) : null;
    }

    /// <summary>Notes that this process, or a client of its director, calls the members with certain tags.</summary>
    internal void RememberCalled(string? expression)
    {
        expression ??= "";
        if (!_called.ContainsKey(expression) && _called.Count < MaxSelectors)
        {
            _called[expression] = expression.Length == 0 ? _workerTags : TagExpression.Parse(expression);
        }
    }

    /// <summary>Whether a member with these tags would get calls that no current member can take.</summary>
    internal bool IsMissed(IReadOnlyDictionary<string, string> tags) => _called.Values.Append(_workerTags)
        .Any(called => called.Matches(tags) && !_members.Endpoints.Any(member => called.Matches(member.Tags)));

    /// <summary>Returns the members that a director reports to a client.</summary>
    internal List<Worker> ListForClient(TagExpression expression, bool amongAllMembers)
    {
        var candidates = amongAllMembers && !expression.IsAny ? Members : Workers;
        return [.. candidates.Where(w => w.State != RpcEndpointState.Gone && expression.Matches(w.Tags))];
    }

    internal bool IsWorker(RpcEndpoint endpoint) => _workerTags.Matches(endpoint.Tags);

    /// <summary>Whether the member is a worker, or this process has asked for members with its tags.</summary>
    internal bool IsTarget(RpcEndpoint endpoint) => _selectors.Any(s => s.Value.Health.Includes(endpoint));

    /// <summary>
    /// Called when clients of this director couldn't reach a worker. The worker is ejected once enough clients have reported it.
    /// </summary>
    internal void OnReported(Worker worker, int reporters, int quorum, string reason)
    {
        if (reporters >= quorum)
        {
            Endpoints.All.Eject(worker, $"{reporters} clients couldn't reach it ({reason})");
            return;
        }

        RoutingLog.Reported(_logger, worker.Label, reporters, quorum, reason);
    }

    private static SubchannelPool? CreateSubchannels(
        ITransport? transport, RpcChannelOptions? options, ILoggerFactory? loggerFactory, TimeProvider? time, int? seed)
    {
        if (transport is null)
        {
            return null;
        }

        ArgumentNullException.ThrowIfNull(options, "connections");
        time ??= TimeProvider.System;
        return RpcChannel.CreateSubchannels(
            transport,
            options,
            SafeLogger.Create<RpcChannel>(loggerFactory),
            time,
            new Random(seed ?? unchecked((int)time.GetTimestamp())));
    }

    private static ImmutableArray<Worker> ToWorkers(ImmutableArray<RpcEndpoint> endpoints) => [.. endpoints.Cast<Worker>()];

    /// <summary>Reports members that have become workers, and those that are no longer workers. Handles one list at a time.</summary>
    private void OnListChanged()
    {
        var workers = Workers;
        HasHadWorkers |= !workers.IsEmpty;
        foreach (var worker in _announced.Where(w => !workers.Contains(w)).ToList())
        {
            Remove(worker, "it's no longer a worker");
        }

        foreach (var worker in workers)
        {
            if (_announced.Add(worker))
            {
                WorkerAdded?.Invoke(this, new WorkerChange(worker, worker.State, Reason: null));
            }
        }
    }

    private void OnStateChanged(RpcEndpointChange change)
    {
        if (IsWorker(change.Endpoint))
        {
            WorkerStateChanged?.Invoke(this, new WorkerChange((Worker)change.Endpoint, change.State, change.Reason));
        }
    }

    private void Remove(Worker worker, string? reason)
    {
        if (_announced.Remove(worker))
        {
            WorkerRemoved?.Invoke(this, new WorkerChange(worker, RpcEndpointState.Gone, reason));
        }
    }

    /// <summary>
    /// Returns the selector of an expression. When there are too many selectors, returns a temporary one that isn't kept up to date.
    /// </summary>
    internal EndpointSelector GetSelector(string? expression)
    {
        if (string.IsNullOrEmpty(expression))
        {
            return _workers;
        }

        if (_selectors.TryGetValue(expression, out var selector))
        {
            return selector;
        }

        var parsed = TagExpression.Parse(expression);
        return _selectors.TryGetValue(parsed.ToString(), out selector) ? selector : AddSelector(parsed);
    }

    /// <summary>The pool tells its targets apart by their names.</summary>
    private static string NameOf(TagExpression tags) => $"cluster:{tags}";

    private EndpointSelector AddSelector(TagExpression expression)
    {
        lock (_gate)
        {
            var text = expression.ToString();
            if (!_selectors.TryGetValue(text, out var selector))
            {
                selector = Endpoints.CreateSelector(NameOf(expression), e => expression.Matches(e.Tags), keep: _selectors.Count < MaxSelectors);
                if (_selectors.Count < MaxSelectors)
                {
                    _selectors[text] = selector;
                }
            }

            return selector;
        }
    }

    private async Task StopAsync()
    {
        await _loadTimer.DisposeAsync().ConfigureAwait(false);
        await StopWatchingAsync().ConfigureAwait(false);
        await Endpoints.DisposeAsync().ConfigureAwait(false);
        if (_subchannels is not null)
        {
            await _subchannels.DisposeAsync().ConfigureAwait(false);
        }
    }
}
