using System.Collections.Frozen;
using System.Net;
using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Balancing;
using RpcNet.Resolvers;

namespace RpcNet.ComponentBenchmarks.Micro;

/// <summary>The choice of a server and the end of the call there, as each balanced call has them.</summary>
public class BalancingBenchmarks
{
    private static readonly CallRoute Request = new("customer-4711");

    private EndpointPool _pool = null!;
    private EndpointSelector _selector = null!;

    [Params(3, 100, 1000)]
    public int Workers { get; set; }

    [ParamsAllValues]
    public LoadBalancingStrategy Strategy { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _pool = CreatePool(Strategy, Workers);
        _selector = _pool.CreateSelector("the workers");
    }

    [GlobalCleanup]
    public async Task CleanupAsync() => await _pool.DisposeAsync();

    [Benchmark]
    public bool SelectAndReturn()
    {
        var selected = _selector.TrySelect(Request, [], out var endpoint);
        endpoint.Leave();
        return selected;
    }

    /// <summary>A pool of so many servers, half of them in this zone.</summary>
    internal static EndpointPool CreatePool(LoadBalancingStrategy strategy, int servers)
    {
        var pool = new EndpointPool(
            "the workers",
            new RpcBalancingOptions { Strategy = strategy, SlowStart = TimeSpan.Zero },
            TimeProvider.System,
            new RandomSource(1),
            NullLogger.Instance,
            localZone: static () => "a");
        pool.Apply([.. Enumerable.Range(0, servers).Select(static i => new ResolvedEndpoint($"w{i:0000}", new IPEndPoint(IPAddress.Loopback, 10_000 + i))
        {
            Tags = new Dictionary<string, string> { ["zone"] = i % 2 == 0 ? "a" : "b" }.ToFrozenDictionary(),
        })]);
        return pool;
    }
}
