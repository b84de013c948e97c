using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Diagnostics;
using RpcNet.Resolvers;
using RpcNet.Threading;

namespace RpcNet.Balancing;

/// <summary>
/// The endpoints that a resolver lists, with their states and loads. Each target that uses some of them has a <see cref="TargetHealth"/>.
/// </summary>
/// <remarks>
/// All members may be called concurrently. Selectors can be used before the first list has arrived, when they're empty, and after disposal.
/// </remarks>
internal sealed class EndpointPool : IAsyncDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time constant for averaging other processes' load: long enough for many reports, but no slower than ejection.</summary>
    private static readonly TimeSpan MeanLoadTime = TimeSpan.FromSeconds(1);

    private readonly Func<ResolvedEndpoint, RpcEndpoint> _create;
    private readonly Func<string?> _localZone;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, RpcEndpoint> _endpoints = new(StringComparer.Ordinal);
    private readonly ResolverLoop _resolution;
    private readonly ITimer _timer;
    private readonly List<TargetHealth> _targets;
    private Task? _disposal;
    private bool _isTicking;

    /// <param name="name">The target's name in errors and logs.</param>
    /// <param name="options">How endpoints are chosen and ejected.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">The source of random choices.</param>
    /// <param name="logger">Where to log.</param>
    /// <param name="create">Creates an endpoint; null creates an <see cref="RpcEndpoint"/>.</param>
    /// <param name="localZone">Returns the zone of this process, for <see cref="LoadBalancingStrategy.ZoneLocal"/>.</param>
    public EndpointPool(
        string name,
        RpcBalancingOptions options,
        TimeProvider time,
        RandomSource random,
        ILogger logger,
        Func<ResolvedEndpoint, RpcEndpoint>? create = null,
        Func<string?>? localZone = null)
    {
        Name = name;
        Options = options;
        Time = time;
        Random = random;
        _logger = logger;
        _create = create ?? (static resolved => new RpcEndpoint(resolved));
        _localZone = localZone ?? (static () => null);
        All = new TargetHealth(this, name, filter: null, options, logger);
        _targets = [All];
        _resolution = new ResolverLoop(this, logger);

        // The caller's context may refer to the channel, which the timer must not keep alive.
        using var flow = ExecutionContext.SuppressFlow();
        _timer = time.CreateTimer(static pool => ((EndpointPool)pool!).OnTick(), this, Timeout.InfiniteTimeSpan, TickInterval);
    }

    /// <summary>Raised when an endpoint was added. Handlers must not block.</summary>
    public event Action<RpcEndpointChange>? Added;

    /// <summary>Raised when an endpoint left, or failed (the second argument). Handlers must not block.</summary>
    public event Action<RpcEndpointChange, bool>? Removed;

    /// <summary>Raised when an endpoint changed its state. Handlers must not block.</summary>
    public event Action<RpcEndpointChange>? StateChanged;

    /// <summary>Raised when the resolver's new list changed the endpoints or their properties. Handlers must not block.</summary>
    public event Action? ListChanged;

    /// <summary>Raised for each decision, while the call waits. Costs only a comparison when there are no handlers.</summary>
    public event Action<RoutingDecision>? DecisionMade;

    /// <summary>Raised when the targets have new snapshots.</summary>
    public Signal Rebuilt { get; } = new();

    /// <summary>Raised when an endpoint may have room again, or when a limit of its health may have ended.</summary>
    public Signal LoadChanged { get; } = new();

    public string Name { get; }

    public RpcBalancingOptions Options { get; }

    /// <summary>The target that has all endpoints.</summary>
    public TargetHealth All { get; }

    /// <summary>Whether the pool has one address that never changes. Then there's nothing to compare, and no choice to report.</summary>
    public bool IsFixed { get; private set; }

    /// <summary>See <see cref="IRpcResolver.WatchesHealth"/>.</summary>
    public bool WatchesHealth => _resolution.Resolver is { WatchesHealth: true };

    /// <summary>Returns the rule that applies now, if there is one. Set before the first selection.</summary>
    public Func<CanaryRule?>? FindCanary { get; set; }

    /// <summary>What the owner knows about why endpoints may be missing, for a call's error. Set before the first selection.</summary>
    public string? ShortageAdvice { get; set; }

    public TimeProvider Time { get; }

    public RandomSource Random { get; }

    /// <summary>Completes when the first list of endpoints has arrived.</summary>
    public Task Resolved => _resolution.Resolved;

    /// <summary>Completes when the first attempt to resolve has succeeded or failed.</summary>
    public Task Attempted => _resolution.Attempted;

    /// <inheritdoc cref="ResolverLoop.MaxWait"/>
    public TimeSpan MaxResolveWait => _resolution.MaxWait;

    /// <summary>Whether the pool has a list of endpoints, or has asked for one.</summary>
    public bool IsStarted => IsFixed || _resolution.IsStarted;

    /// <summary>Whether anyone listens to selections.</summary>
    public bool SelectionsAreObserved => !IsFixed && (DecisionMade is not null || RoutingMetrics.Selections.Enabled);

    /// <summary>The number of endpoints.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _endpoints.Count;
            }
        }
    }

    /// <summary>Follows a resolver from the first <see cref="Start"/> until the pool is disposed. Call it once.</summary>
    /// <param name="resolver">Finds the endpoints.</param>
    /// <param name="isConnected">Whether there's a working connection to an endpoint.</param>
    public void Follow(IRpcResolver resolver, Func<RpcEndpoint, bool> isConnected) =>
        _resolution.Follow(resolver, id => Find(id) is { } endpoint && isConnected(endpoint));

    /// <summary>Lists one address for good, instead of following a resolver.</summary>
    public void Fix(IPEndPoint address)
    {
        IsFixed = true;
        Apply([new ResolvedEndpoint(address.ToString(), address)]);
    }

    /// <summary>Asks the resolver to look again soon, because the list seems to be outdated.</summary>
    public void Refresh() => _resolution.Refresh();

    /// <summary>Starts to resolve endpoints, unless already started. Returns <see cref="Attempted"/>.</summary>
    public Task Start() => _resolution.Start();

    /// <summary>Creates a selector for the endpoints that match a filter; null matches all.</summary>
    /// <param name="name">The name of these endpoints in errors.</param>
    /// <param name="filter">Returns whether an endpoint matches.</param>
    /// <param name="balancing">The balancing options, if they differ from the pool's.</param>
    /// <param name="keep">Whether the selector is kept up to date.</param>
    public EndpointSelector CreateSelector(
        string name, Func<RpcEndpoint, bool>? filter = null, RpcBalancingOptions? balancing = null, bool keep = true)
    {
        var options = balancing?.Over(Options) ?? Options;
        var balancer = CreateBalancer(options);
        lock (_gate)
        {
            var target = filter is null && balancing is null ? All : _targets.Find(t => t.Name == name && t.Options == options);
            if (target is null)
            {
                target = new TargetHealth(this, name, filter, options, _logger);
                target.Rebuild(_endpoints.Values);
                if (keep)
                {
                    _targets.Add(target);
                }
            }

            target.Users++;
            return new EndpointSelector(this, target, balancer);
        }
    }

    public ILoadBalancer CreateBalancer(RpcBalancingOptions options) => Balancers.Create(options, Random, Time, _localZone);

    /// <summary>Stops keeping a selector up to date.</summary>
    public void Release(EndpointSelector selector) => Change(notices =>
    {
        if (--selector.Health.Users == 0 && selector.Health != All && _targets.Remove(selector.Health))
        {
            foreach (var endpoint in _endpoints.Values.Where(static e => e.Ejection is not null))
            {
                UpdateState(endpoint, "its ejection is over", notices);
            }
        }
    });

    /// <summary>Called when a target gets something to watch. The pool of a member that calls nobody needn't wake a thread.</summary>
    public void StartTicking()
    {
        lock (_gate)
        {
            if (!_isTicking && !IsFixed)
            {
                _isTicking = true;
                _timer.Change(TickInterval, TickInterval);
            }
        }
    }

    /// <summary>Makes a change under the lock, then updates the targets and raises the events.</summary>
    public void Change(Action<EndpointNotices> change)
    {
        var notices = new EndpointNotices();
        lock (_gate)
        {
            change(notices);
            if (notices.Any)
            {
                Rebuild();
            }
        }

        Raise(notices);
    }

    /// <summary>Returns the endpoint with an id, or null.</summary>
    public RpcEndpoint? Find(string id)
    {
        lock (_gate)
        {
            return _endpoints.GetValueOrDefault(id);
        }
    }

    /// <summary>Returns the endpoints. All selectors know them.</summary>
    public List<RpcEndpoint> List()
    {
        lock (_gate)
        {
            return [.. _endpoints.Values];
        }
    }

    /// <summary>Applies a complete list of endpoints.</summary>
    public void Apply(IReadOnlyList<ResolvedEndpoint> endpoints)
    {
        var notices = new EndpointNotices();
        lock (_gate)
        {
            var isFirstList = !Resolved.IsCompleted;
            var present = new HashSet<string>(endpoints.Count, StringComparer.Ordinal);
            foreach (var resolved in endpoints)
            {
                if (resolved.State == ResolvedState.Failed)
                {
                    Remove(resolved.Id, "it failed", failed: true, notices);
                    continue;
                }

                present.Add(resolved.Id);
                Upsert(resolved, isFirstList, notices);
            }

            foreach (var id in _endpoints.Keys.Where(id => !present.Contains(id)).ToList())
            {
                Remove(id, "it's no longer listed", failed: false, notices);
            }

            if (notices.Any || isFirstList)
            {
                Rebuild();
            }
        }

        Raise(notices);
        if (notices.Any)
        {
            ListChanged?.Invoke();
        }

        _resolution.NoteList();
    }

    /// <summary>Applies a server's load report.</summary>
    public void ApplyReport(RpcEndpoint endpoint, ServerLoad report) => Change(notices =>
    {
        if (endpoint.State != RpcEndpointState.Gone)
        {
            TakeReport(endpoint, report, notices);
        }
    });

    /// <summary>Applies what a server says about its health. It's read under the lock, so older news can't win.</summary>
    public void ApplyHealth(RpcEndpoint endpoint, Func<bool> readIsUnhealthy) => Change(notices =>
    {
        var isUnhealthy = readIsUnhealthy();
        notices.Any = isUnhealthy != endpoint.HasUnhealthyConnection;
        endpoint.HasUnhealthyConnection = isUnhealthy;
    });

    /// <summary>
    /// Assumes the average load of the other servers for those that don't report theirs. Otherwise they'd look idle and get nearly all
    /// calls.
    /// </summary>
    public void EstimateLoads()
    {
        lock (_gate)
        {
            var (load, capacity) = (0.0, 0.0);
            foreach (var endpoint in _endpoints.Values.Where(static e => e.HasReported))
            {
                load += endpoint.MeanOfOthers;
                capacity += endpoint.Capacity;
            }

            foreach (var endpoint in _endpoints.Values.Where(static e => !e.HasReported))
            {
                endpoint.Estimate(capacity > 0 ? load / capacity * endpoint.Capacity : 0, Random);
            }
        }
    }

    /// <summary>Forgets the load of a server whose reports have stopped.</summary>
    public void ForgetReport(RpcEndpoint endpoint)
    {
        lock (_gate)
        {
            endpoint.ForgetReport();
        }
    }

    /// <summary>Describes why no endpoint can take a call, and which endpoints there are.</summary>
    public string DescribeShortage(EndpointSelector selector, int tried)
    {
        var text = Shortage.Describe(selector.Name, selector.Endpoints, tried, List(), Resolved.IsCompleted, _resolution.Failure);
        return ShortageAdvice is null ? text : $"{text} {ShortageAdvice}";
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _disposal ??= StopAsync();
        }

        return new ValueTask(_disposal);
    }

    public void OnDecision(RoutingDecisionKind kind, RpcEndpoint? endpoint, string? method, string? reason) =>
        DecisionMade?.Invoke(new RoutingDecision(kind, endpoint, method, reason));

    public void OnSelected(RpcEndpoint endpoint)
    {
        if (RoutingMetrics.Selections.Enabled)
        {
            RoutingMetrics.CountSelection(endpoint.Name);
        }

        OnDecision(RoutingDecisionKind.Selected, endpoint, method: null, reason: null);
    }

    public void OnAllFull(EndpointSelector selector)
    {
        RoutingMetrics.Shed.Add(1);
        RoutingLog.AllFull(_logger, selector.Name);
        OnDecision(RoutingDecisionKind.Shed, endpoint: null, method: null, selector.Name);
    }

    private void TakeReport(RpcEndpoint endpoint, in ServerLoad report, EndpointNotices notices)
    {
        var (state, capacity) = (endpoint.ReportedState, endpoint.Capacity);
        endpoint.ApplyReport(report, Time.GetTimestamp(), MeanLoadTime.TotalSeconds * Time.TimestampFrequency, Random);
        if (endpoint.ReportedState != state || endpoint.Capacity != capacity)
        {
            UpdateState(endpoint, "it reported so", notices);
        }
    }

    private void Upsert(ResolvedEndpoint resolved, bool isFirstList, EndpointNotices notices)
    {
        if (_endpoints.TryGetValue(resolved.Id, out var endpoint)
            && !(endpoint.Address.Equals(resolved.Address) && endpoint.Resolved.Route == resolved.Route))
        {
            Remove(resolved.Id, "it has another address", failed: false, notices);
        }
        else if (endpoint is not null)
        {
            if (!Equals(endpoint.Resolved, resolved))
            {
                endpoint.Update(resolved);
                UpdateState(endpoint, reason: null, notices);
                if (resolved.Load is { } load)
                {
                    TakeReport(endpoint, load, notices);
                }
            }

            return;
        }

        endpoint = _create(resolved);
        endpoint.LoadChanged = LoadChanged;
        endpoint.OwnPeak = IsFixed ? null : new RecentPeak(Time);
        endpoint.SetState(StateOf(endpoint), ejection: null);
        endpoint.ReadySince = isFirstList ? null : Time.GetTimestamp();
        _endpoints[resolved.Id] = endpoint;
        notices.Add(endpoint);
        if (resolved.Load is { } report)
        {
            TakeReport(endpoint, report, notices);
        }
    }

    private void Remove(string id, string reason, bool failed, EndpointNotices notices)
    {
        if (_endpoints.Remove(id, out var endpoint))
        {
            endpoint.SetState(RpcEndpointState.Gone, ejection: null);
            notices.Remove(endpoint, reason, failed);
        }
    }

    /// <summary>Derives an endpoint's state again. Called under the lock.</summary>
    public void UpdateState(RpcEndpoint endpoint, string? reason, EndpointNotices notices)
    {
        var before = endpoint.State;
        if (before == RpcEndpointState.Gone)
        {
            return;
        }

        notices.Any = true;
        endpoint.SetState(StateOf(endpoint), _targets.Select(t => t.EjectionOf(endpoint)).MaxBy(static e => e?.Until));
        if (endpoint.State != before)
        {
            endpoint.ReadySince = before == RpcEndpointState.Starting ? Time.GetTimestamp() : endpoint.ReadySince;
            notices.Change(endpoint, endpoint.State, reason);
        }
    }

    private static RpcEndpointState StateOf(RpcEndpoint endpoint) => endpoint switch
    {
        { ReportedState: ResolvedState.Draining } or { Resolved.State: ResolvedState.Draining } => RpcEndpointState.Draining,
        _ when StateTags.IsSet(endpoint.Tags, StateTags.Draining) => RpcEndpointState.Draining,
        { ReportedState: ResolvedState.Starting } or { Resolved.State: ResolvedState.Starting } => RpcEndpointState.Starting,
        _ when StateTags.IsSet(endpoint.Tags, StateTags.Starting) => RpcEndpointState.Starting,
        { Resolved.State: ResolvedState.Suspect } => RpcEndpointState.Suspect,
        _ => RpcEndpointState.Ready,
    };

    private void OnTick() => Change(notices =>
    {
        _targets.ForEach(target => target.Tick(notices));
        LoadChanged.Raise();
        if (!_targets.Exists(static target => target.NeedsTicks))
        {
            _isTicking = false;
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    });

    private void Rebuild()
    {
        foreach (var target in _targets)
        {
            target.Rebuild(_endpoints.Values);
        }

        Rebuilt.Raise();
    }

    /// <summary>Raises the events for the changes, outside the lock.</summary>
    private void Raise(EndpointNotices notices)
    {
        foreach (var (endpoint, reason, failed) in notices.Removed)
        {
            RoutingLog.EndpointRemoved(LoggerFor(endpoint), endpoint.Name, endpoint.Address, reason);
            Removed?.Invoke(new RpcEndpointChange(endpoint, RpcEndpointState.Gone, reason), failed);
        }

        foreach (var endpoint in notices.Added)
        {
            RoutingLog.EndpointAdded(LoggerFor(endpoint), endpoint.Name, endpoint.Address);
            Added?.Invoke(new RpcEndpointChange(endpoint, endpoint.State, Reason: null));
        }

        foreach (var (endpoint, reason) in notices.Ejected)
        {
            OnDecision(RoutingDecisionKind.Ejected, endpoint, method: null, reason);
            _resolution.Resolver?.ReportEjection(endpoint.EndpointId, reason);
        }

        foreach (var (endpoint, state, reason) in notices.Changed)
        {
            RoutingLog.EndpointStateChanged(LoggerFor(endpoint), endpoint.Name, endpoint.Address, state, reason ?? "the resolver reported so");
            StateChanged?.Invoke(new RpcEndpointChange(endpoint, state, reason));
        }
    }

    private ILogger LoggerFor(RpcEndpoint endpoint) => endpoint.IsLogged && !IsFixed ? _logger : NullLogger.Instance;

    private async Task StopAsync()
    {
        await _timer.DisposeAsync().ConfigureAwait(false);
        await _resolution.DisposeAsync().ConfigureAwait(false);
    }
}
