namespace RpcNet.Balancing;

/// <summary>
/// Chooses the endpoint with the highest score for the key (rendezvous hashing, Thaler and Ravishankar 1998), of those with at most max(1,
/// ⌈1.25 · (total + 1) · capacity / Σ capacity⌉) calls, including this one (bounded load, Mirrokni et al. 2018).
/// </summary>
/// <remarks>A score depends only on the key and one endpoint, so when an endpoint is removed, only its own keys move.</remarks>
internal sealed class ConsistentHashBalancer(RandomSource random) : ILoadBalancer
{
    private const double BoundedLoad = 1.25;

    private readonly PowerOfTwoChoicesBalancer _keyless = new(random);

    public int Select(EndpointSet candidates, in SelectionRequest request)
    {
        if (request.AffinityKey is not { } affinity)
        {
            return _keyless.Select(candidates, request);
        }

        var key = HashOf(affinity);
        var owner = Best(candidates, key, perCapacity: null);

        // A single call is within every bound, so most calls don't need the sums.
        if (candidates[owner].Load <= 0)
        {
            return owner;
        }

        var (calls, capacity) = (0L, 0.0);
        foreach (var endpoint in candidates.Endpoints)
        {
            calls += Math.Max(0, endpoint.Load);
            capacity += endpoint.Capacity;
        }

        var perCapacity = BoundedLoad * (calls + 1) / capacity;
        return IsBelowBound(candidates[owner], perCapacity) || Best(candidates, key, perCapacity) is not (>= 0 and var next) ? owner : next;
    }

    /// <summary>Returns the owner of a key, which doesn't depend on loads or reports; null for an empty set.</summary>
    public static RpcEndpoint? FindOwner(EndpointSet endpoints, string key) =>
        endpoints.Count == 0 ? null : endpoints[Best(endpoints, HashOf(key), perCapacity: null, ignoresReports: true)];

    /// <summary>FNV-1a over UTF-16, then a finalizer. Unlike <see cref="string.GetHashCode()"/>, it's the same in every process.</summary>
    public static ulong HashOf(string text)
    {
        var hash = 14695981039346656037UL;
        foreach (var c in text)
        {
            hash = (hash ^ c) * 1099511628211UL;
        }

        return Mix(hash);
    }

    public static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 33)) * 0xFF51AFD7ED558CCD;
        z = (z ^ (z >> 33)) * 0xC4CEB9FE1A85EC53;
        return z ^ (z >> 33);
    }

    /// <summary>
    /// Returns the endpoint with the highest score, only of those within the bound if one is given; −1 when there's none.
    /// </summary>
    private static int Best(EndpointSet candidates, ulong key, double? perCapacity, bool ignoresReports = false)
    {
        var (highest, capacity, chosen) = (0.0, 0.0, -1);
        var endpoints = candidates.Endpoints;
        for (var i = 0; i < endpoints.Length; i++)
        {
            var endpoint = endpoints[i];
            var u = Uniform(key, endpoint);
            var weight = ignoresReports ? endpoint.TaggedCapacity : endpoint.Capacity;

            // With equal capacities the higher number has the higher score, which saves the logarithms.
            var isBetter = weight == capacity ? u > highest : chosen < 0 || Score(u, weight) > Score(highest, capacity);
            if (isBetter && (perCapacity is not { } bound || IsBelowBound(endpoint, bound)))
            {
                (highest, capacity, chosen) = (u, weight, i);
            }
        }

        return chosen;
    }

    private static bool IsBelowBound(RpcEndpoint endpoint, double perCapacity) =>
        endpoint.Load < Math.Max(1, Math.Ceiling(perCapacity * endpoint.Capacity));

    /// <summary>
    /// −capacity / ln(u) with u uniform in (0, 1). An endpoint has the highest score with probability capacity / Σ capacity.
    /// </summary>
    private static double Score(double u, double capacity) => -capacity / Math.Log(u);

    /// <summary>Returns a number in (0, 1) that depends only on the key and the endpoint.</summary>
    private static double Uniform(ulong key, RpcEndpoint endpoint) => ((Mix(key ^ endpoint.Hash) >> 11) + 0.5) * (1.0 / (1UL << 53));
}
