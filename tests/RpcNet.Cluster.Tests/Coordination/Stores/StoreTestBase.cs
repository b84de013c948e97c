using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Cluster.Tests.Coordination.Support;
using RpcNet.Hosting;
using RpcNet.Testing;

namespace RpcNet.Cluster.Tests.Coordination.Stores;

/// <summary>Opens stores, and calls them as a member does.</summary>
public abstract class StoreTestBase : IDisposable
{
    protected static readonly LeaseRecord First = new("a/1", long.MaxValue - 9, 1, TimeSpan.FromSeconds(10));
    protected static readonly LeaseRecord Second = First with { Version = 2 };
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly List<ServiceProvider> _providers = [];

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _providers.ForEach(static p => p.Dispose());
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the first answer. Attempts get more and more time, and nothing waits for a late one.</summary>
    protected static async Task<LeaseRecord> ReadWithRetriesAsync(ILeaseStore store)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = new CancellationTokenSource(250 * attempt);
            try
            {
                return await store.ReadAsync("job", limit.Token).AsTask().WaitAsync(limit.Token);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException && attempt < 12)
            {
                await Task.Delay(50 * attempt, Token);
            }
        }
    }

    /// <summary>Runs two hosts with default settings through an accident, until one holds the lease steadily.</summary>
    protected async Task SurviveAsync(Action<IRpcNetBuilder> configure, Func<Task> accident)
    {
        var leases = new ConcurrentQueue<ClusterLease>();
        void Configure(HostApplicationBuilder builder) =>
            builder.Services.AddSingleton(leases).AddSingleton(Open(configure)).AddRpcNet().AddClusterSingleton<Holder>();
        await using var first = await RpcTestHost.StartAsync(Configure, cancellationToken: Token);
        await using var second = await RpcTestHost.StartAsync(Configure, new() { Join = first }, Token);
        await Eventually.True(() => !leases.IsEmpty, "The job didn't start.");

        await accident();

        var watch = Stopwatch.StartNew();
        var heldSince = TimeSpan.Zero;
        await Eventually.True(IsSteadyAsync, static () => "No member keeps the lease.");
        TestContext.Current.TestOutputHelper!.WriteLine($"Held from {heldSince.TotalSeconds:0.0} s, run {leases.Count}");

        Task<bool> IsSteadyAsync()
        {
            var holders = leases.Count(static lease => lease.IsHeld);
            Assert.InRange(holders, 0, 1);
            heldSince = holders == 0 ? watch.Elapsed : heldSince;
            return Task.FromResult(watch.Elapsed - heldSince > TimeSpan.FromSeconds(12));
        }
    }

    /// <summary>Opens the real store. In a test host, the same registration would give a store in memory.</summary>
    protected ILeaseStore Open(Action<IRpcNetBuilder> configure)
    {
        var services = new ServiceCollection();
        configure(services.AddRpcNet());
        _providers.Add(services.BuildServiceProvider());
        return _providers[^1].GetRequiredService<ILeaseStore>();
    }

    private sealed class Holder(ConcurrentQueue<ClusterLease> leases, ClusterLease lease) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => leases.Enqueue(lease);
    }
}
