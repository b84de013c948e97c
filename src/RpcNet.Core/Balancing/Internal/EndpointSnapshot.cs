using System.Collections.Immutable;

namespace RpcNet.Balancing;

/// <summary>A target's endpoints at one moment, sorted by how they may be used. Immutable.</summary>
internal sealed class EndpointSnapshot
{
    /// <summary>When less than this share of the endpoints is free of suspicion, suspects get calls again.</summary>
    private const double PanicShare = 0.5;

    /// <summary>The same endpoints as if all were healthy; null unless some are avoided.</summary>
    private readonly EndpointSnapshot? _ignoringHealth;
    private volatile Sides? _sides;

    /// <param name="all">The endpoints.</param>
    /// <param name="stateOf">Returns an endpoint's state in this target.</param>
    /// <param name="warmingSince">Returns the timestamp at which an endpoint's slow start began; null if it's over.</param>
    public EndpointSnapshot(RpcEndpoint[] all, Func<RpcEndpoint, RpcEndpointState> stateOf, Func<RpcEndpoint, long?> warmingSince)
        : this(all, stateOf, warmingSince, FindAvoided(all, stateOf, warmingSince))
    {
        if (Avoided.Length > 0)
        {
            _ignoringHealth = new EndpointSnapshot(all, stateOf, warmingSince, avoided: []);
        }
    }

    private EndpointSnapshot(
        RpcEndpoint[] all, Func<RpcEndpoint, RpcEndpointState> stateOf, Func<RpcEndpoint, long?> warmingSince, RpcEndpoint[] avoided)
    {
        Avoided = avoided;
        Array.Sort(all, static (a, b) => string.CompareOrdinal(a.EndpointId, b.EndpointId));
        All = [.. all];
        var ready = Array.FindAll(all, e => stateOf(e) == RpcEndpointState.Ready);
        var suspect = Array.FindAll(all, e => stateOf(e) == RpcEndpointState.Suspect);
        var ejected = Array.FindAll(all, e => stateOf(e) == RpcEndpointState.Ejected);
        var standby = Array.FindAll(all, static e => e.IsStandby);
        RpcEndpoint[] usable = ready.Length == 0 || ready.Length < PanicShare * (ready.Length + suspect.Length)
            ? [.. ready, .. suspect]
            : ready;
        Candidates = new EndpointSet(usable.Length > 0 ? usable : ejected.Length > 0 ? ejected : standby).Without(avoided);
        Serving = new EndpointSet([.. ready, .. suspect, .. ejected]).Without(avoided);
        LastResort = new EndpointSet([.. ready, .. suspect, .. ejected, .. standby]);
        foreach (var endpoint in usable)
        {
            if (warmingSince(endpoint) is { } since)
            {
                WarmingSince[endpoint] = since;
            }
        }

        Established = FindEstablished();
    }

    private EndpointSnapshot(EndpointSnapshot whole, RpcEndpoint[] omitted)
    {
        All = [.. whole.All.Except(omitted)];
        Candidates = whole.Candidates.Without(omitted);
        Serving = whole.Serving.Without(omitted);
        LastResort = whole.LastResort.Without(omitted);
        Avoided = whole.Avoided;
        WarmingSince = whole.WarmingSince;
        Established = FindEstablished();
    }

    /// <summary>All endpoints in any state, ordered by id.</summary>
    public ImmutableArray<RpcEndpoint> All { get; }

    /// <summary>The endpoints that calls are sent to.</summary>
    public EndpointSet Candidates { get; }

    /// <summary>The endpoints that don't start, drain or fail their checks. Unlike the candidates, they're the same for all callers.</summary>
    public EndpointSet Serving { get; }

    /// <summary>The endpoints to use after a call has tried all candidates.</summary>
    public EndpointSet LastResort { get; }

    /// <summary>The unhealthy endpoints, which are only a last resort. Empty unless an endpoint is known to be healthy.</summary>
    public RpcEndpoint[] Avoided { get; }

    /// <summary>The candidates that aren't warming up; null if that's all or none of them.</summary>
    public EndpointSet? Established { get; }

    /// <summary>The candidates that get less than their share because they're new or were ejected, and since when.</summary>
    public Dictionary<RpcEndpoint, long> WarmingSince { get; } = [];

    /// <summary>The endpoints that are left for a call that has tried some.</summary>
    public EndpointSet Without(ReadOnlySpan<RpcEndpoint> tried) =>
        tried.IsEmpty ? Candidates : Candidates.Without(tried) is { Count: > 0 } rest ? rest : LastResort.Without(tried);

    /// <summary>Returns the canaries, or the other endpoints.</summary>
    public EndpointSnapshot GetSide(CanaryRule rule, bool isCanary)
    {
        var sides = _sides is { } known && known.Tags == rule.Tags ? known : Split(rule);

        // Failing checks must not undo a rollback, just as errors don't.
        var needsUnhealthy = !isCanary && rule.Percent == 0 && sides.Stable.Candidates.Count == 0;
        if (needsUnhealthy && _ignoringHealth is not null)
        {
            return _ignoringHealth.GetSide(rule, isCanary);
        }

        return isCanary ? sides.Canary : sides.Stable;
    }

    private static RpcEndpoint[] FindAvoided(
        RpcEndpoint[] all, Func<RpcEndpoint, RpcEndpointState> stateOf, Func<RpcEndpoint, long?> warmingSince)
    {
        var unhealthy = Array.FindAll(all, static e => e.IsUnhealthy);
        var healthy = all.Where(e => !e.IsUnhealthy && stateOf(e) == RpcEndpointState.Ready);
        if (Array.Exists(unhealthy, e => warmingSince(e) is null))
        {
            // A newer server may not have run its checks yet. If they fail everywhere, it would get all calls while it's cold.
            healthy = healthy.Where(e => warmingSince(e) is null);
        }

        return healthy.Any() ? unhealthy : [];
    }

    private Sides Split(CanaryRule rule)
    {
        var isCanary = All.ToLookup(e => rule.Matches(e.Tags));
        return _sides = new Sides(rule.Tags, new(this, omitted: [.. isCanary[false]]), new(this, omitted: [.. isCanary[true]]));
    }

    private EndpointSet? FindEstablished() =>
        Candidates.Without([.. WarmingSince.Keys]) is { Count: > 0 } warm && warm.Count < Candidates.Count ? warm : null;

    private sealed record Sides(string Tags, EndpointSnapshot Canary, EndpointSnapshot Stable);
}
