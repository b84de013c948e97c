using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RpcNet.Cluster;
using RpcNet.Cluster.Leases;
using RpcNet.Hosting;
using RpcNet.Testing.InMemory;

namespace RpcNet.Testing.Hosting;

/// <summary>Keeps test hosts away from real lease stores. The hosts of one network share a store in memory.</summary>
internal static class TestLeases
{
    /// <summary>AddPostgreSqlLeases and AddKubernetesLeases look for a store under this key before they open their own.</summary>
    private static readonly object Key = typeof(IRpcNetBuilder);

    private static readonly ConditionalWeakTable<InMemoryNetwork, InMemoryLeaseStore> Stores = [];

    public static void Add(IServiceCollection services, Func<IServiceProvider, InMemoryNetwork> findNetwork) =>
        services.AddKeyedSingleton<ILeaseStore>(Key, (provider, _) => Stores.GetOrAdd(findNetwork(provider), static _ => new()));

    /// <summary>For a host that reads the application's real configuration, with which any store is a real one.</summary>
    public static void ReplaceOwnStore(IServiceCollection services)
    {
        if (services.Any(static d => d.ServiceType == typeof(ILeaseStore) && !d.IsKeyedService))
        {
            services.RemoveAll<ILeaseStore>();
            services.AddSingleton(static provider => provider.GetRequiredKeyedService<ILeaseStore>(Key));
        }
    }
}
