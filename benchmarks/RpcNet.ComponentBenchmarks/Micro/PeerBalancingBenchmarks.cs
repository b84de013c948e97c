using System.Reflection;
using System.Runtime.CompilerServices;
using BenchmarkDotNet.Attributes;
using BenchmarkDotNet.Configs;
using Grpc.Net.Client.Balancer;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using Yarp.ReverseProxy.LoadBalancing;
using Yarp.ReverseProxy.Model;

namespace RpcNet.ComponentBenchmarks.Micro;

/// <summary>
/// The choice of one of many servers beside YARP's policies and Grpc.Net.Client's round robin, in the same run. The rows "…AndLease"
/// are the whole of a selection as calls use it: the choice, the state of the server, and the count of calls in and out.
/// </summary>
[GroupBenchmarksBy(BenchmarkLogicalGroupRule.ByCategory)]
[CategoriesColumn]
public class PeerBalancingBenchmarks
{
    private readonly List<EndpointPool> _pools = [];
    private readonly DefaultHttpContext _http = new();
    private readonly PickContext _pick = new();
    private readonly ClusterState _cluster = new("workers");
    private readonly List<DestinationState> _destinations = [];
    private (EndpointSelector Selector, ILoadBalancer Balancer, EndpointSet Set) _roundRobin;
    private (EndpointSelector Selector, ILoadBalancer Balancer, EndpointSet Set) _random;
    private (EndpointSelector Selector, ILoadBalancer Balancer, EndpointSet Set) _twoChoices;
    private (EndpointSelector Selector, ILoadBalancer Balancer, EndpointSet Set) _least;
    private ILoadBalancingPolicy _yarpRoundRobin = null!;
    private ILoadBalancingPolicy _yarpRandom = null!;
    private ILoadBalancingPolicy _yarpTwoChoices = null!;
    private ILoadBalancingPolicy _yarpLeast = null!;
    private SubchannelPicker _grpcRoundRobin = null!;

    [Params(100, 1000)]
    public int Workers { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _roundRobin = CreateSelector(LoadBalancingStrategy.RoundRobin);
        _random = CreateSelector(LoadBalancingStrategy.Random);
        _twoChoices = CreateSelector(LoadBalancingStrategy.PowerOfTwoChoices);
        _least = CreateSelector(LoadBalancingStrategy.LeastConnections);

        _destinations.AddRange(Enumerable.Range(0, Workers).Select(static i => new DestinationState($"w{i:0000}")));
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddReverseProxy();
        var policies = services.BuildServiceProvider().GetServices<ILoadBalancingPolicy>().ToDictionary(static p => p.Name);
        _yarpRoundRobin = policies[LoadBalancingPolicies.RoundRobin];
        _yarpRandom = policies[LoadBalancingPolicies.Random];
        _yarpTwoChoices = policies[LoadBalancingPolicies.PowerOfTwoChoices];
        _yarpLeast = policies[LoadBalancingPolicies.LeastRequests];
        _grpcRoundRobin = GrpcPicker(Workers);
    }

    [GlobalCleanup]
    public async Task CleanupAsync()
    {
        foreach (var pool in _pools)
        {
            await pool.DisposeAsync();
        }

        _pools.Clear();
        _destinations.Clear();
    }

    [Benchmark(Baseline = true), BenchmarkCategory("round robin")]
    public int RoundRobin() => _roundRobin.Balancer.Select(_roundRobin.Set, default);

    [Benchmark, BenchmarkCategory("round robin")]
    public bool RoundRobinAndLease() => Select(_roundRobin.Selector);

    [Benchmark, BenchmarkCategory("round robin")]
    public object? YarpRoundRobin() => _yarpRoundRobin.PickDestination(_http, _cluster, _destinations);

    [Benchmark, BenchmarkCategory("round robin")]
    public object? GrpcRoundRobin() => _grpcRoundRobin.Pick(_pick).Subchannel;

    [Benchmark(Baseline = true), BenchmarkCategory("random")]
    public int Random() => _random.Balancer.Select(_random.Set, default);

    [Benchmark, BenchmarkCategory("random")]
    public bool RandomAndLease() => Select(_random.Selector);

    [Benchmark, BenchmarkCategory("random")]
    public object? YarpRandom() => _yarpRandom.PickDestination(_http, _cluster, _destinations);

    [Benchmark(Baseline = true), BenchmarkCategory("two choices")]
    public int PowerOfTwoChoices() => _twoChoices.Balancer.Select(_twoChoices.Set, default);

    [Benchmark, BenchmarkCategory("two choices")]
    public bool PowerOfTwoChoicesAndLease() => Select(_twoChoices.Selector);

    [Benchmark, BenchmarkCategory("two choices")]
    public object? YarpPowerOfTwoChoices() => _yarpTwoChoices.PickDestination(_http, _cluster, _destinations);

    [Benchmark(Baseline = true), BenchmarkCategory("least")]
    public int LeastConnections() => _least.Balancer.Select(_least.Set, default);

    [Benchmark, BenchmarkCategory("least")]
    public bool LeastConnectionsAndLease() => Select(_least.Selector);

    [Benchmark, BenchmarkCategory("least")]
    public object? YarpLeastRequests() => _yarpLeast.PickDestination(_http, _cluster, _destinations);

    private static bool Select(EndpointSelector selector)
    {
        var selected = selector.TrySelect(default, [], out var endpoint);
        endpoint.Leave();
        return selected;
    }

    /// <summary>gRPC's picker is internal, and so is its subchannel, which it only hands on.</summary>
    private static SubchannelPicker GrpcPicker(int count)
    {
        var type = typeof(SubchannelPicker).Assembly.GetType("Grpc.Net.Client.Balancer.RoundRobinPicker", throwOnError: true)!;
        List<Subchannel> subchannels = [.. Enumerable.Range(0, count).Select(static _ => (Subchannel)RuntimeHelpers.GetUninitializedObject(typeof(Subchannel)))];
        var constructor = type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)[0];
        return (SubchannelPicker)constructor.Invoke([subchannels, .. constructor.GetParameters().Skip(1).Select(static _ => (object)0)]);
    }

    private (EndpointSelector Selector, ILoadBalancer Balancer, EndpointSet Set) CreateSelector(LoadBalancingStrategy strategy)
    {
        var pool = BalancingBenchmarks.CreatePool(strategy, Workers);
        _pools.Add(pool);
        var selector = pool.CreateSelector("the workers");
        return (selector, Balancers.Create(pool.Options, new RandomSource(1), TimeProvider.System, static () => null), selector.Candidates);
    }
}
