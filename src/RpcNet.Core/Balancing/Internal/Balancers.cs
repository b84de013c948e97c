namespace RpcNet.Balancing;

/// <summary>Creates the load balancer of a strategy.</summary>
internal static class Balancers
{
    public static ILoadBalancer Create(RpcBalancingOptions options, RandomSource random, TimeProvider time, Func<string?> localZone) =>
        options.CreateBalancer?.Invoke() ?? options.Strategy switch
        {
            LoadBalancingStrategy.LeastConnections => new LeastConnectionsBalancer(random),
            LoadBalancingStrategy.RoundRobin => new RoundRobinBalancer(random),
            LoadBalancingStrategy.Random => new RandomBalancer(random),
            LoadBalancingStrategy.PowerOfTwoChoices => new PowerOfTwoChoicesBalancer(random),
            LoadBalancingStrategy.WeightedLeastConnections => new WeightedLeastConnectionsBalancer(random),
            LoadBalancingStrategy.PeakEwma => new PeakEwmaBalancer(random, time),
            LoadBalancingStrategy.ConsistentHash or LoadBalancingStrategy.StickyKeys => new ConsistentHashBalancer(random),
            LoadBalancingStrategy.ZoneLocal => new ZoneLocalBalancer(random, localZone),
            _ => throw new ArgumentOutOfRangeException(nameof(options), options.Strategy, "Unknown strategy."),
        };
}

internal sealed class RoundRobinBalancer(RandomSource random) : ILoadBalancer
{
    /// <summary>Starts at a random endpoint, so that processes that start together don't choose the same ones.</summary>
    private uint _next = (uint)random.Next();

    public int Select(EndpointSet candidates, in SelectionRequest request) =>
        (int)(Interlocked.Increment(ref _next) % (uint)candidates.Count);
}

internal sealed class RandomBalancer(RandomSource random) : ILoadBalancer
{
    public int Select(EndpointSet candidates, in SelectionRequest request) => random.Next(candidates.Count);
}

/// <summary>Chooses the endpoint with the fewest calls, and a random one if there are several.</summary>
internal sealed class LeastConnectionsBalancer(RandomSource random) : ILoadBalancer
{
    public int Select(EndpointSet candidates, in SelectionRequest request)
    {
        var endpoints = candidates.Endpoints;
        var (least, ties) = (int.MaxValue, 0);
        foreach (var endpoint in endpoints)
        {
            var load = endpoint.Load;
            if (load < least)
            {
                (least, ties) = (load, 1);
            }
            else if (load == least)
            {
                ties++;
            }
        }

        var skip = ties == 1 ? 0 : random.Next(ties);
        for (var i = 0; i < endpoints.Length; i++)
        {
            if (endpoints[i].Load <= least && skip-- == 0)
            {
                return i;
            }
        }

        // The loads have changed in the meantime, so any endpoint will do.
        return random.Next(endpoints.Length);
    }
}

/// <summary>Chooses the endpoint with the smallest (calls + 1) / capacity, and a random one if there are several.</summary>
internal sealed class WeightedLeastConnectionsBalancer(RandomSource random) : ILoadBalancer
{
    public int Select(EndpointSet candidates, in SelectionRequest request)
    {
        var endpoints = candidates.Endpoints;
        var (least, ties, chosen) = (double.PositiveInfinity, 0, 0);
        for (var i = 0; i < endpoints.Length; i++)
        {
            var cost = Cost(endpoints[i]);
            if (cost < least)
            {
                (least, ties, chosen) = (cost, 1, i);
            }
            else if (cost == least && random.Next(++ties) == 0)
            {
                chosen = i;
            }
        }

        return chosen;
    }

    public static double Cost(RpcEndpoint endpoint) => (Math.Max(0, endpoint.Load) + 1) / endpoint.Capacity;
}

internal sealed class PowerOfTwoChoicesBalancer(RandomSource random) : ILoadBalancer
{
    public int Select(EndpointSet candidates, in SelectionRequest request)
    {
        var (a, b) = Draw(random.Next(), candidates.Count);
        return candidates[b].Load < candidates[a].Load ? b : a;
    }

    /// <summary>Returns two different random numbers below <paramref name="count"/>; equal only when it is 1.</summary>
    public static (int First, int Second) Draw(ulong bits, int count)
    {
        var first = RandomSource.Scale((uint)bits, count);
        if (count == 1)
        {
            return (first, first);
        }

        var second = RandomSource.Scale((uint)(bits >> 32), count - 1);
        return (first, second >= first ? second + 1 : second);
    }
}

internal sealed class PeakEwmaBalancer(RandomSource random, TimeProvider time) : ILoadBalancer
{
    /// <summary>
    /// The cost, in ms, of an unmeasured endpoint with calls in flight. It's so high that no more calls go there until the first has ended.
    /// </summary>
    private const double Unmeasured = 1e6;

    private readonly double _ticksOfTau = PeakEwma.Decay.TotalSeconds * time.TimestampFrequency;

    public int Select(EndpointSet candidates, in SelectionRequest request)
    {
        var (a, b) = PowerOfTwoChoicesBalancer.Draw(random.Next(), candidates.Count);
        if (a == b)
        {
            return a;
        }

        var now = time.GetTimestamp();
        return Cost(candidates[b], now) < Cost(candidates[a], now) ? b : a;
    }

    private double Cost(RpcEndpoint endpoint, long now)
    {
        var load = Math.Max(0, endpoint.Load);
        var latency = endpoint.Ewma.Read(now, _ticksOfTau);
        return latency == 0
            ? load == 0 ? 0 : Unmeasured + load
            : latency * (load + 1) / endpoint.Capacity;
    }
}
