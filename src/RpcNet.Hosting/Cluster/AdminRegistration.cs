using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Topics;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Singletons;
using RpcNet.Lifetime;

namespace RpcNet.Hosting.Cluster;

internal static class AdminRegistration
{
    /// <summary>Serves the admin service in a member of a cluster.</summary>
    public static void Add(IServiceCollection services, ServerRegistration server)
    {
        services.AddSingleton(static p => new CallMeter(p.GetRequiredService<LocalHost>(), p.GetClock()));
        services.AddSingleton(static p => new Journal(new Lazy<ClusterNode>(p.GetRequiredService<ClusterNode>), Registry(p), p.GetClock()));
        services.AddSingleton(static p => new MemberService(
            p.GetRequiredService<ClusterNode>(),
            p.GetRequiredService<CallMeter>(),
            p.GetRequiredService<Journal>(),
            p.GetRequiredService<IHostApplicationLifetime>(),
            p.GetRequiredService<ILoggerFactory>(),
            p.GetClock())
        {
            Singletons = p.GetRequiredService<HostedSingletons>().All,
            Memory = p.GetRequiredService<RpcNetSettings>().Memory,
            FindCanary = p.GetRequiredService<CanarySetting>().Find,
            Hub = p.GetService<AgentHub>(),
            Roster = p.GetService<RosterKeeper>(),
            Topics = p.GetRequiredService<TopicServer>(),
        });
        services.AddSingleton(static p => new ClusterObserver(
            p.GetRequiredService<ClusterNode>(),
            Registry(p),
            p.GetRequiredService<MemberService>(),
            p.GetRequiredService<Journal>(),
            p.GetRequiredService<ILoggerFactory>(),
            p.GetClock()));
        services.AddSingleton(static p => new AdminService(
            p.GetRequiredService<ClusterNode>(),
            Registry(p),
            p.GetRequiredService<ClusterObserver>(),
            () => new AgentChanges(p.GetRequiredService<AgentTargets>().Directory, p.GetRequiredService<ClusterNode>()),
            p.GetRequiredService<MemberService>(),
            p.GetRequiredService<Journal>(),
            p.GetRequiredService<IRpcContextAccessor>(),
            p.GetService<IHostEnvironment>()?.EnvironmentName,
            p.GetRequiredService<ILoggerFactory>(),
            p.GetClock()));
        services.AddSingleton<IAdminService>(static p => p.GetRequiredService<AdminService>());
        server.Services.Add(static (map, p) => map
            .AddService<IAdminService>(p.GetRequiredService<AdminService>())
            .AddService<IMemberService>(p.GetRequiredService<MemberService>()));
        server.Served.Add(static (served, p) =>
        {
            p.GetRequiredService<CallMeter>().Attach(served, p.GetRequiredService<Journal>());
            p.GetRequiredService<AdminService>().Attach(served);
        });
    }

    private static Lazy<WorkerRegistry> Registry(IServiceProvider provider) => new(provider.GetRequiredService<WorkerRegistry>);
}
