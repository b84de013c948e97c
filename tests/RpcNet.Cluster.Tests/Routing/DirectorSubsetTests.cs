using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Cluster.Director;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Cluster.Tests.Routing;

public sealed class DirectorSubsetTests
{
    [Theory]
    [InlineData(LoadBalancingStrategy.ConsistentHash, 100)]
    [InlineData(LoadBalancingStrategy.StickyKeys, 150)]
    public async Task Client_WithStickyKeysOrACanary_KnowsAllWorkers(LoadBalancingStrategy strategy, int withoutCanary)
    {
        await using var nodes = new RpcTestCluster();
        var director = nodes.Add("director", static builder => builder.Services.AddRpcNet().AddService<IDirectorService, LargeDirector>());
        var caller = nodes.Add("caller", static builder => builder.Services.AddRpcClients());
        await nodes.StartAsync();
        var channel = caller.Services.GetRequiredService<IRpcChannelFactory>()
            .Create($"director:{director.Address}", o => o.Balancing = new() { Strategy = strategy });
        await nodes.AdvanceUntilAsync(nodes.RunAsync(() => channel.ResolveAsync(default)), TimeSpan.FromSeconds(5));
        Assert.Equal(withoutCanary, channel.Endpoints.Length);

        var configuration = (IConfigurationRoot)caller.Services.GetRequiredService<IConfiguration>();
        configuration["RpcNet:Canary:Tags"] = "version=2";
        await nodes.RunAsync(() => Task.Run(configuration.Reload));
        await nodes.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(150, channel.Endpoints.Length);
        await nodes.RunAsync(() => channel.DisposeAsync().AsTask());
    }

    private sealed class LargeDirector(TimeProvider time) : IDirectorService
    {
        public async IAsyncEnumerable<DirectorView> WatchAsync(
            DirectorRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            var workers = Enumerable.Range(1, 150).Take(request.MaxWorkers)
                .Select(static i => new DirectorWorker { Id = $"w{i}", Address = $"127.0.0.1:{i}", Tags = [] });
            while (true)
            {
                yield return new DirectorView { Workers = [.. workers] };
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken);
            }
        }

        public ValueTask ReportFailureAsync(string workerId, string reason, CancellationToken cancellationToken) => default;
    }
}
