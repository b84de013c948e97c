using System.Collections.Immutable;

namespace RpcNet.Balancing;

/// <summary>
/// Selects one of a target's endpoints. Selection reads an immutable snapshot: it takes no lock and, unless endpoints are
/// excluded, doesn't allocate. All members may be called concurrently.
/// </summary>
internal sealed class EndpointSelector
{
    /// <summary>The share of calls that a new endpoint gets at first.</summary>
    private const double LeastWarmShare = 0.1;

    /// <summary>2⁶⁴ divided by the golden ratio. Its multiples meet a share after few calls, and follow no pattern of the calls.</summary>
    private const ulong LotStep = 0x9E3779B97F4A7C15;

    private readonly EndpointPool _pool;
    private readonly ILoadBalancer _balancer;
    private ulong _lot;
    private volatile bool _hasRoutedStickyKey;
    private volatile Fallback? _fallback;

    /// <param name="pool">The pool with the endpoints.</param>
    /// <param name="health">The target's endpoints.</param>
    /// <param name="balancer">Chooses among the candidates.</param>
    public EndpointSelector(EndpointPool pool, TargetHealth health, ILoadBalancer balancer)
    {
        _pool = pool;
        _balancer = balancer;
        Health = health;
    }

    /// <summary>The name of these endpoints in errors, such as "cluster:role=worker".</summary>
    public string Name => Health.Name;

    public EndpointPool Pool => _pool;

    /// <summary>Whether a call with a key prefers the key's owner. An application's own balancer decides that by itself.</summary>
    public bool HasKeyOwners => _balancer is ConsistentHashBalancer || Health.Options is { CreateBalancer: null, KeysAreHints: false };

    /// <summary>Whether calls that only their key's owner may take have come, or are expected.</summary>
    public bool HasStickyKeys => _hasRoutedStickyKey || (HasKeyOwners && Health.Options.Strategy == LoadBalancingStrategy.StickyKeys);

    public TargetHealth Health { get; }

    /// <summary>Whether calls can wait at a connection, as a channel's can. Then the default limit is left to the connection.</summary>
    public bool HasQueues { get; set; }

    /// <summary>Returns failed members that may only be silent. It returns the same object until they change.</summary>
    public Func<IReadOnlyList<RpcEndpoint>>? FindLost { get; set; }

    /// <summary>The endpoints that calls choose from: the target's own or, if none of them takes calls, its lost members.</summary>
    public EndpointSnapshot Snapshot => Health.Snapshot is var listed && listed.LastResort.Count > 0 ? listed : FindFallback() ?? listed;

    /// <summary>Whether the target has only lost members.</summary>
    public bool HasOnlyLost => Health.Snapshot.LastResort.Count == 0 && FindFallback() is not null;

    /// <summary>Whether a call that finds all endpoints at the limit waits at its channel.</summary>
    public bool WaitsWhenFull => HasQueues && Health.Options.WaitWhenFull != false && MaxCalls < int.MaxValue;

    /// <summary>Each side has its own balancer, because balancers take turns and cache by their set of candidates.</summary>
    private ILoadBalancer CanaryBalancer => field ??= _pool.CreateBalancer(Health.Options);

    private int MaxCalls =>
        HasQueues && Health.Options is { MaxCallsPerServer: RpcBalancingOptions.DefaultMaxCalls, WaitWhenFull: not false }
            ? int.MaxValue
            : Health.Options.MaxCallsPerServer;

    /// <summary>All matching endpoints in any state, ordered by id.</summary>
    public ImmutableArray<RpcEndpoint> Endpoints => Health.Snapshot.All;

    /// <summary>The endpoints that calls are currently sent to.</summary>
    public EndpointSet Candidates => Snapshot.Candidates;

    /// <summary>RpcNet's own calls aren't counted, so they neither take nor lose the room of MaxCallsPerServer.</summary>
    public static bool IsLoad(object? kind) => kind is not RpcMethod method || !BuiltInServices.Contains(method);

    /// <summary>Decides where a call belongs, once for all of its attempts.</summary>
    public CallRoute Route(string? key, RpcMetadata? metadata = null, RpcMethod? method = null)
    {
        var canary = _pool.FindCanary?.Invoke();
        var isCanary = canary is not null
            && (canary.ReadSide(metadata) ?? canary.Includes(key is null ? DrawLot() : ConsistentHashBalancer.HashOf(key)));
        var isSticky = key is not null && HasKeyOwners && Health.Options.Strategy != LoadBalancingStrategy.ConsistentHash;
        if (isSticky && !_hasRoutedStickyKey)
        {
            _hasRoutedStickyKey = true;
        }

        var route = new CallRoute(key, canary, isCanary, isSticky);
        return method is not null && IsTakenOver(route, method) ? route with { IsCanary = !isCanary } : route;
    }

    /// <summary>Selects an endpoint and counts a call there. The caller must call <see cref="RpcEndpoint.Leave"/> when it ends.</summary>
    /// <param name="route">Where the call belongs.</param>
    /// <param name="exclude">Endpoints to skip, because the call has already tried them.</param>
    /// <param name="endpoint">The selected endpoint.</param>
    /// <param name="kind">See <see cref="TargetHealth.Record"/> and <see cref="IsLoad"/>.</param>
    /// <returns>False when no endpoint can take the call.</returns>
    public bool TrySelect(in CallRoute route, ReadOnlySpan<RpcEndpoint> exclude, out RpcEndpoint endpoint, object? kind = null)
    {
        var all = Snapshot;
        if (route.IsSticky && route.FindOwner(all, exclude) is { } owner)
        {
            endpoint = owner;
            return !IsLoad(kind) || TryEnter(owner) || TryEnterLeastLoaded(new EndpointSet([owner]), out endpoint);
        }

        var snapshot = route.FindSide(all, exclude);
        var balancer = route.IsCanary ? CanaryBalancer : _balancer;
        var request = new SelectionRequest(route.Key);
        var candidates = snapshot.Without(exclude);
        if (candidates.Count == 0)
        {
            endpoint = null!;
            return false;
        }

        var limits = Health.FindLimits(kind);
        if (limits is not null && WaitsWhenFull && kind is RpcMethod method)
        {
            // A failing endpoint always has room, so it would get all calls that otherwise wait in line.
            var rest = candidates.Without([.. FindShunned(route, method)]);
            candidates = rest.Count > 0 && rest.Count < candidates.Count ? rest : candidates;
        }

        var preferred = limits?.Narrow(candidates) ?? candidates;
        endpoint = preferred[_pool.IsFixed ? 0 : balancer.Select(preferred, request)];
        if (snapshot.Established is { } established && preferred == snapshot.Candidates && !Admits(endpoint, snapshot, request))
        {
            endpoint = established[balancer.Select(established, request)];
        }

        var isSelected = !IsLoad(kind) || TryEnter(endpoint) || TryEnterLeastLoaded(candidates, out endpoint);
        if (isSelected)
        {
            limits?.OnSelected(endpoint);
        }

        return isSelected;
    }

    /// <summary>Returns the failing endpoints whose free slots a call doesn't take, because it can wait for others.</summary>
    public List<RpcEndpoint> FindShunned(in CallRoute route, RpcMethod method)
    {
        if (route.IsSticky || Health.FindLimits(method) is not { } limits)
        {
            return [];
        }

        var shunned = Health.FindWorseThanWaiting(limits);
        var hasOthers = route.FindSide(Health.Snapshot, []).Candidates.Without([.. shunned]).Count > 0;
        return hasOthers || IsTakenOver(route, method) ? shunned : [];
    }

    /// <summary>An ejected endpoint is only worth a wait as the owner of a key.</summary>
    public EndpointSet FindWorthWaitingFor(ReadOnlySpan<RpcEndpoint> exclude) =>
        HasStickyKeys ? Snapshot.Without(exclude) : Candidates.Without(exclude);

    /// <summary>Creates the fault that says why a selection failed.</summary>
    public RpcFaultException CreateFault(ReadOnlySpan<RpcEndpoint> exclude)
    {
        var candidates = FindWorthWaitingFor(exclude);
        var which = exclude.IsEmpty ? Name : $"{Name} that the call can use";
        return candidates.Count > 0
            ? new RpcFaultException(
                RpcStatusCode.ResourceExhausted,
                $"Each of the {candidates.Count} servers of {which} has {MaxCalls} calls in flight, "
                + "as many as MaxCallsPerServer allows. The call wasn't sent.")
            {
                MayHaveExecuted = false,
                Origin = FaultOrigin.Local,
            }
            : new RpcFaultException(RpcStatusCode.Unavailable, _pool.DescribeShortage(this, exclude.Length)) { MayHaveExecuted = false, Origin = FaultOrigin.Local };
    }

    public bool HasRoomAt(RpcEndpoint endpoint) => endpoint.Load < MaxCalls;

    /// <summary>As <see cref="TrySelect"/>, for the endpoint that has offered a slot.</summary>
    public bool TrySelectOffered(RpcEndpoint endpoint, RpcMethod method)
    {
        if (!TryEnter(endpoint))
        {
            return false;
        }

        Health.FindLimits(method)?.OnSelected(endpoint);
        return true;
    }

    /// <summary>Returns whether a selection would succeed now, because something has changed since the last one.</summary>
    public bool HasRoom(ReadOnlySpan<RpcEndpoint> exclude)
    {
        foreach (var candidate in Snapshot.Without(exclude).Endpoints)
        {
            if (HasRoomAt(candidate))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether a call changes sides because all members of its side fail the method. Ejection can't do that: it needs calls
    /// to others to compare with, and stops at half of the members.
    /// </summary>
    private bool IsTakenOver(in CallRoute route, RpcMethod method)
    {
        var keepsSide = route.IsSticky && Health.Options.Strategy == LoadBalancingStrategy.StickyKeys;
        if (keepsSide || route is not { IsRolledBack: false, Canary: { } canary })
        {
            return false;
        }

        // Other calls leave a side whose members are all ejected by themselves, but a key's owner can be an ejected member.
        if (route.IsSticky && Health.Snapshot.GetSide(canary, route.IsCanary) is { Candidates.Count: 0, Serving.Count: > 0 })
        {
            return true;
        }

        if (Health.FindLimits(method) is not { } limits)
        {
            return false;
        }

        RpcEndpoint[] broken = [.. Health.FindBroken(limits)];
        var own = Health.Snapshot.GetSide(canary, route.IsCanary).Candidates;
        var other = Health.Snapshot.GetSide(canary, !route.IsCanary).Candidates;
        return own.Count > 0 && own.Without(broken).Count == 0 && other.Without(broken).Count > 0;
    }

    private EndpointSnapshot? FindFallback()
    {
        if (FindLost?.Invoke() is not { Count: > 0 } lost)
        {
            return null;
        }

        var fallback = _fallback;
        if (!ReferenceEquals(fallback?.Lost, lost))
        {
            var snapshot = new EndpointSnapshot([.. lost.Where(Health.Includes)], static _ => RpcEndpointState.Suspect, static _ => null);
            _fallback = fallback = new Fallback(lost, snapshot);
        }

        return fallback.Snapshot.All.IsEmpty ? null : fallback.Snapshot;
    }

    /// <summary>The first lot is random, so that callers who make only one call meet the share together.</summary>
    private ulong DrawLot() => Interlocked.Add(ref _lot, _lot == 0 ? _pool.Random.Next() : LotStep);

    private bool TryEnter(RpcEndpoint endpoint)
    {
        if (endpoint.Enter() > MaxCalls)
        {
            endpoint.Leave(wasSent: false);

            // While this call was counted, it may have hidden the room from a waiting call.
            if (HasRoomAt(endpoint))
            {
                _pool.LoadChanged.Raise();
            }

            return false;
        }

        if (_pool.SelectionsAreObserved)
        {
            _pool.OnSelected(endpoint);
        }

        return true;
    }

    /// <summary>Called when the chosen endpoint is full. Selects the least loaded one, unless that's full too.</summary>
    private bool TryEnterLeastLoaded(EndpointSet candidates, out RpcEndpoint endpoint)
    {
        endpoint = candidates[0];
        foreach (var candidate in candidates.Endpoints)
        {
            if (candidate.Load < endpoint.Load)
            {
                endpoint = candidate;
            }
        }

        if (TryEnter(endpoint))
        {
            return true;
        }

        if (!WaitsWhenFull)
        {
            _pool.OnAllFull(this);
        }

        return false;
    }

    /// <summary>
    /// Whether the chosen endpoint gets the call. While it warms up, the probability grows from a tenth to 1. Keys stay with their owner.
    /// </summary>
    private bool Admits(RpcEndpoint endpoint, EndpointSnapshot snapshot, in SelectionRequest request) =>
        !snapshot.WarmingSince.TryGetValue(endpoint, out var since)
        || (request.AffinityKey is not null && _balancer is ConsistentHashBalancer)
        || _pool.Random.NextDouble() < Math.Max(LeastWarmShare, _pool.Time.GetElapsedTime(since) / Health.Options.SlowStart);

    private sealed record Fallback(IReadOnlyList<RpcEndpoint> Lost, EndpointSnapshot Snapshot);
}
