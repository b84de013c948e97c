using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Clients;
using RpcNet.Hosting.Cluster;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Transports;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Server;
using RpcNet.Transports;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a host to a cluster.</summary>
public static class RpcNetClusterExtensions
{
    /// <summary>
    /// Adds this host to a cluster, on the port that serves calls. Services can inject <see cref="IClusterMembership"/> and
    /// <see cref="WorkerRegistry"/>.
    /// </summary>
    /// <remarks>
    /// The host starts even if no seed answers, and keeps trying. It leaves the cluster when it stops. An
    /// <see cref="ILoadBalancer"/> in the container replaces the configured strategy. Register it as transient, because each tag expression
    /// has its own.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="configure">Sets the options, after the configuration.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder is that of a named server. Call AddCluster on the process's own.</exception>
    public static IRpcNetBuilder AddCluster(this IRpcNetBuilder builder, Action<ClusterOptions>? configure = null)
    {
        var registration = RpcNetBuilder.ProcessOf(builder, nameof(AddCluster));
        if (configure is not null)
        {
            builder.Services.Configure<RpcNetOptions>(options => configure(options.Cluster));
        }

        if (registration.HasCluster)
        {
            return builder;
        }

        registration.HasCluster = true;
        builder.Services.AddSingleton<ClusterStatus>();
        builder.Services.AddSingleton(CreateNode);
        builder.Services.TryAddSingleton<IClusterMembership>(static p => p.GetRequiredService<ClusterNode>());
        builder.Services.AddSingleton<IConnectionHandler>(static p => new MemberConnectionHandler(
            p.GetRequiredService<ClusterNode>(), p.GetRequiredService<IRpcCertificates>(), p.GetRequiredService<ILoggerFactory>()));
        builder.Services.AddSingleton(static p => new WorkerLoadReporter(p.GetClock()));
        registration.Server.Services.Add(static (map, p) => p.GetRequiredService<WorkerLoadReporter>().AddTo(map));
        registration.Server.Served.Add(static (server, p) => p.GetRequiredService<WorkerLoadReporter>().Attach(server));
        builder.Services.TryAddSingleton(static p => new WorkerRegistry(
            p.GetRequiredService<IClusterMembership>(),
            p.GetRequiredService<ITransport>(),
            p.GetRequiredService<ClientChannels>().MemberOptions(),
            Balancing(p),
            p.GetRequiredService<ILoggerFactory>(),
            p.GetClock())
        {
            Host = p.GetRequiredService<LocalHost>(),
            Endpoints = { ShortageAdvice = InspectedHost.IsCurrent ? $"{HostingLog.InspectedAdvice}." : null },
        });
        RpcNetCoordinationExtensions.AddParts(builder.Services);
        AdminRegistration.Add(builder.Services, registration.Server);
        return builder;
    }

    /// <summary>
    /// Lets processes outside the cluster follow this one: it reports the workers and their load, and they call the workers directly, with the
    /// target <c>director:host:port?role=worker</c>. Anyone who can call this process can ask.
    /// </summary>
    /// <param name="builder">The builder that AddRpcNet returned. A director is a member, so this also calls AddCluster.</param>
    /// <param name="configure">Sets how many clients must report a worker before it's ejected.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder is that of a named server.</exception>
    public static IRpcNetBuilder AddDirector(this IRpcNetBuilder builder, Action<DirectorServerOptions>? configure = null)
    {
        var registration = RpcNetBuilder.ProcessOf(builder, nameof(AddDirector));
        builder.AddCluster();
        var options = new DirectorServerOptions();
        configure?.Invoke(options);
        builder.Services.AddSingleton(p => new DirectorServer(p.GetRequiredService<WorkerRegistry>(), options));
        registration.Server.Services.Add(static (map, p) => p.GetRequiredService<DirectorServer>().AddTo(map));
        registration.Server.Served.Add(static (server, p) => p.GetRequiredService<DirectorServer>().Attach(server));
        return builder;
    }

    /// <summary>A balancer in the container is the strategy; it should be transient, because each channel has its own.</summary>
    private static RpcBalancingOptions Balancing(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<RpcNetSettings>().Options.Cluster.Balancing;
        if (provider.GetRequiredService<IServiceProviderIsService>().IsService(typeof(ILoadBalancer)))
        {
            options.CreateBalancer ??= provider.GetRequiredService<ILoadBalancer>;
        }

        return options;
    }

    private static ClusterNode CreateNode(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<RpcNetSettings>().Options;
        var certificates = provider.GetRequiredService<IRpcCertificates>();
        var memory = provider.GetRequiredService<RpcNetSettings>().Memory;
        options.Cluster.NodeId ??= NodeIds.ForListener(Environment.MachineName, AddressText.ReadListener(options.Listen.Address).Value);
        var node = new ClusterNode(
            options.Cluster,
            provider.GetRequiredService<ITransport>(),
            peer => ConnectionSettings.Member(peer, ClusterProtocol.Alpn, options, certificates, memory),
            provider.GetClock(),
            random: null,
            provider.GetRequiredService<ILoggerFactory>());
        var host = provider.GetRequiredService<LocalHost>();
        host.MemberId = node.Local.Id.Value;
        host.ClusterName = node.ClusterName;
        node.Watchdog = host.Watchdog;
        var acceptsAgents = provider.GetRequiredService<RpcNetRegistration>().AcceptsAgents;
        node.Settings.HostFlags = RecordFlags.NamesItself | (acceptsAgents ? RecordFlags.AcceptsAgents : RecordFlags.None);
        return node;
    }
}
