using System.Collections.Immutable;

namespace RpcNet.Balancing;

/// <summary>
/// Selects one of the endpoints that match a filter. Selection reads an immutable snapshot: it takes no lock and, unless endpoints are
/// excluded, doesn't allocate. All members may be called concurrently.
/// </summary>
internal sealed class EndpointSelector
{
    /// <summary>When less than this share of the endpoints is free of suspicion, suspects get calls again.</summary>
    private const double PanicShare = 0.5;

    private readonly EndpointPool _pool;
    private readonly Func<RpcEndpoint, bool>? _filter;
    private readonly ILoadBalancer _balancer;
    private volatile Snapshot _snapshot = new([]);

    /// <param name="pool">The pool with the endpoints.</param>
    /// <param name="name">The name of these endpoints in errors, such as "cluster:role=worker".</param>
    /// <param name="filter">Returns whether an endpoint matches; null matches all.</param>
    /// <param name="balancer">Chooses among the candidates.</param>
    public EndpointSelector(EndpointPool pool, string name, Func<RpcEndpoint, bool>? filter, ILoadBalancer balancer)
    {
        _pool = pool;
        _filter = filter;
        _balancer = balancer;
        Name = name;
    }

    public string Name { get; }

    public EndpointPool Pool => _pool;

    /// <summary>All matching endpoints in any state, ordered by id.</summary>
    public ImmutableArray<RpcEndpoint> Endpoints => _snapshot.All;

    /// <summary>The endpoints that calls are currently sent to.</summary>
    public EndpointSet Candidates => _snapshot.Candidates;

    /// <summary>Selects an endpoint and counts a call there. The caller must call <see cref="RpcEndpoint.Leave"/> when it ends.</summary>
    /// <param name="request">The information about the call.</param>
    /// <param name="exclude">Endpoints to skip, because the call has already tried them.</param>
    /// <param name="endpoint">The selected endpoint.</param>
    /// <returns>False when no endpoint can take the call.</returns>
    public bool TrySelect(in SelectionRequest request, ReadOnlySpan<RpcEndpoint> exclude, out RpcEndpoint endpoint)
    {
        var snapshot = _snapshot;
        var candidates = snapshot.Candidates;
        if (!exclude.IsEmpty)
        {
            candidates = candidates.Without(exclude);
            if (candidates.Count == 0)
            {
                candidates = snapshot.LastResort.Without(exclude);
            }
        }

        if (candidates.Count == 0)
        {
            endpoint = null!;
            return false;
        }

        endpoint = candidates[_balancer.Select(candidates, request)];
        if (endpoint.IsWarming && exclude.IsEmpty && snapshot.Established is { } established && !_pool.AdmitsWarming(endpoint))
        {
            endpoint = established[_balancer.Select(established, request)];
        }

        return TryEnter(endpoint) || TryEnterLeastLoaded(candidates, out endpoint);
    }

    /// <summary>Creates the fault that says why a selection failed.</summary>
    public RpcFaultException CreateFault(ReadOnlySpan<RpcEndpoint> exclude)
    {
        var candidates = _snapshot.Candidates;
        return candidates.Count > 0 && candidates.Without(exclude).Count > 0
            ? new RpcFaultException(
                RpcStatusCode.ResourceExhausted,
                $"Each of the {candidates.Count} servers of {Name} has {_pool.Options.MaxCallsPerServer} calls in flight, "
                + "as many as MaxCallsPerServer allows. The call wasn't sent.")
            {
                MayHaveExecuted = false,
            }
            : new RpcFaultException(RpcStatusCode.Unavailable, _pool.DescribeShortage(this, exclude.Length)) { MayHaveExecuted = false };
    }

    /// <summary>Updates the snapshot from the pool's endpoints. The caller serializes access.</summary>
    public void Rebuild(IEnumerable<RpcEndpoint> endpoints) =>
        _snapshot = new Snapshot([.. _filter is null ? endpoints : endpoints.Where(_filter)]);

    /// <summary>Returns whether a selection would succeed now, because something has changed since the last one.</summary>
    public bool HasRoom(ReadOnlySpan<RpcEndpoint> exclude)
    {
        var snapshot = _snapshot;
        var candidates = snapshot.Candidates.Without(exclude);
        if (candidates.Count == 0 && !exclude.IsEmpty)
        {
            candidates = snapshot.LastResort.Without(exclude);
        }

        foreach (var candidate in candidates.Endpoints)
        {
            if (candidate.Load < _pool.Options.MaxCallsPerServer)
            {
                return true;
            }
        }

        return false;
    }

    private bool TryEnter(RpcEndpoint endpoint)
    {
        if (endpoint.Enter() > _pool.Options.MaxCallsPerServer)
        {
            endpoint.Leave();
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

        _pool.OnAllFull(this);
        return false;
    }

    private sealed class Snapshot
    {
        public Snapshot(RpcEndpoint[] all)
        {
            Array.Sort(all, static (a, b) => string.CompareOrdinal(a.EndpointId, b.EndpointId));
            All = [.. all];
            var ready = Array.FindAll(all, static e => e.State == RpcEndpointState.Ready);
            var suspect = Array.FindAll(all, static e => e.State == RpcEndpointState.Suspect);
            var ejected = Array.FindAll(all, static e => e.State == RpcEndpointState.Ejected);
            RpcEndpoint[] usable = ready.Length == 0 || ready.Length < PanicShare * (ready.Length + suspect.Length)
                ? [.. ready, .. suspect]
                : ready;
            var standby = Array.FindAll(all, static e => e.IsStandby);
            Candidates = new EndpointSet(usable.Length > 0 ? usable : ejected.Length > 0 ? ejected : standby);
            LastResort = new EndpointSet([.. ready, .. suspect, .. ejected, .. standby]);
            var established = Array.FindAll(usable, static e => !e.IsWarming);
            Established = established.Length > 0 && established.Length < usable.Length ? new EndpointSet(established) : null;
        }

        public ImmutableArray<RpcEndpoint> All { get; }

        public EndpointSet Candidates { get; }

        /// <summary>The endpoints to use after a call has tried all candidates.</summary>
        public EndpointSet LastResort { get; }

        /// <summary>The candidates that aren't warming up; null if that's all or none of them.</summary>
        public EndpointSet? Established { get; }
    }
}
