using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Links;
using RpcNet.Cluster.Topics;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Clients;
using RpcNet.Hosting.Cluster;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Health;
using RpcNet.Hosting.Reload;
using RpcNet.Hosting.Server;
using RpcNet.Hosting.Singletons;
using RpcNet.Hosting.Transports;
using RpcNet.Lifetime;
using RpcNet.Server;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Puts <see cref="HostLifecycle"/> before all other hosted services, and creates its parts.</summary>
internal static class LifecycleRegistration
{
    public static void Add(IServiceCollection services)
    {
        var budget = new ShutdownBudget();
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<HostOptions>>(budget));
        services.AddSingleton<IPostConfigureOptions<HostOptions>>(budget);
        services.AddSingleton(static provider => new LocalHost
        {
            OpenCalls = provider.GetRequiredService<RpcNetRegistration>().HasCluster ? new OpenCalls(provider.GetClock()) : null,
        });
        services.AddSingleton(static provider => new OutsideDoors(StallMonitor.For(provider.GetClock())));
        services.AddSingleton(static provider => new OutsideMemory(
            provider.GetRequiredService<RpcNetSettings>().Memory,
            provider.GetRequiredService<RpcNetSettings>().Options.Server.MaxArrivingBytes,
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
            provider.GetClock(),
            SafeLogger.Create<RpcNet.Server.RpcServer>(provider.GetRequiredService<ILoggerFactory>())));
        services.AddTransient<Disposer>();
        if (InspectedHost.IsCurrent)
        {
            InspectedHost.Add(services);
            services.AddSingleton<ITransport>(CreatePortlessTransport);
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(p => new InspectedLifecycle(
                () => CreateLifecycle(p), SafeLogger.Create(p.GetRequiredService<ILoggerFactory>(), HostingLog.Category))));
        }
        else
        {
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(p => CreateLifecycle(p)));
        }

        HostLifecycle CreateLifecycle(IServiceProvider p) =>
            Create(p, budget, [.. services.Where(static d => d.ServiceType == typeof(IHostedService))]);
    }

    private static PortlessTransport CreatePortlessTransport(IServiceProvider p)
    {
        var engine = p.GetRequiredService<RpcNetSettings>().Options.Transport.Engine;
        var network = new Lazy<ITransport>(() => p.GetRequiredService<IRpcTransportFactory>().Create(engine));

        // Its bytes stay in the process, so a system without TLS 1.3 needs no setting.
        return new PortlessTransport(network, new TcpTransport(p.GetRequiredService<ILoggerFactory>()) { AllowTls12 = true });
    }

    private static HostLifecycle Create(IServiceProvider p, ShutdownBudget budget, List<ServiceDescriptor> hosted)
    {
        var registration = p.GetRequiredService<RpcNetRegistration>();
        var loggers = p.GetRequiredService<ILoggerFactory>();
        var host = p.GetRequiredService<LocalHost>();
        host.Watchdog.Time ??= p.GetClock();

        // Listing would create a second instance of a transient service. Other containers have registrations that we can't see.
        var mayBeTransient = hosted.Exists(static d => d.Lifetime == ServiceLifetime.Transient)
            || p.GetType().Assembly != typeof(ServiceProvider).Assembly;
        var parts = new HostParts
        {
            Settings = p.GetRequiredService<RpcNetSettings>(),
            Certificates = p.GetRequiredService<IRpcCertificates>(),
            Transport = p.GetRequiredService<ITransport>(),
            Servers = [CreateServer(p, name: null), .. registration.Servers.Keys.Select(name => CreateServer(p, name))],
            Outside = p.GetRequiredService<OutsideDoors>(),
            Member = registration.HasCluster ? CreateMember(p) : null,
            Agent = InspectedHost.IsCurrent ? null : p.GetService<HostedAgent>(),
            Reload = new ReloadService(registration.ResolveSection(p), registration, new ReloadTargets(p), loggers),
            Budget = budget,
            Health = p.GetRequiredService<FollowedHealth>(),
            HasApplicationServices = hosted.Count > 1,
            ListServices = () => mayBeTransient ? [] : p.GetServices<IHostedService>(),
            DisposeFirst = target => p.GetRequiredService<Disposer>().Target = target,
        };

        p.GetRequiredService<RpcNetOptionsSetup>().LogWarnings(SafeLogger.Create(loggers, HostingLog.Category), parts.Settings.Options);

        // The container disposes in the reverse order of creation, so the channels outlive every hosted service.
        _ = p.GetRequiredService<ClientChannels>();
        if (parts.Settings.HasForwardingClient)
        {
            _ = p.GetRequiredService<RequestScopes>();
        }

        // IHost.StartAsync runs this code, so the value flows into the constructors and start methods of the other hosted services.
        LocalHost.Current = parts.Servers.Any(static server => server.Serves) ? host : LocalHost.Current;
        return new HostLifecycle(
            parts,
            host,
            p.GetRequiredService<IHostApplicationLifetime>(),
            p.GetRequiredService<IOptions<HostOptions>>().Value,
            SafeLogger.Create(loggers, HostingLog.Category));
    }

    private static HostedServer CreateServer(IServiceProvider p, string? name)
    {
        var server = Get<RpcServer>();
        var certificates = p.GetRequiredService<IRpcCertificates>();
        var audit = p.GetRequiredService<AuthorizationAudit>();
        IConnectionHandler[] handlers = name is null
            ? [.. p.GetServices<IConnectionHandler>()]
            : [new AuditedConnectionHandler(server, audit, certificates, p.GetClock()) { ServerName = name }];
        return new HostedServer(
            new ListenerParts(p.GetRequiredService<RpcNetSettings>(), certificates, p.GetRequiredService<ITransport>(), server, Get<ServerAuthorization>(), handlers)
            {
                Name = name,
            },
            p.GetRequiredService<RpcNetRegistration>(),
            Get<RpcNetEndpoint>(),
            p.GetRequiredService<IHostApplicationLifetime>(),
            p.GetRequiredService<ILoggerFactory>())
        {
            AgentIdentity = name is null && Get<RpcNetRegistration>().IsAgent ? () => AgentTrust.GetIdentity(certificates) : null,
            Carried = name is null && p.GetRequiredService<RpcNetRegistration>().MayHaveCarriers ? Get<CarriedListener>() : null,
        };

        T Get<T>()
            where T : notnull => name is null ? p.GetRequiredService<T>() : p.GetRequiredKeyedService<T>(name);
    }

    private static HostedMember CreateMember(IServiceProvider p) => new(
        p.GetRequiredService<RpcNetSettings>().Options.Cluster,
        p.GetRequiredService<ClusterNode>(),
        p.GetRequiredService<WorkerRegistry>(),
        p.GetRequiredService<Journal>(),
        p.GetRequiredService<RpcNetEndpoint>(),
        p.GetRequiredService<ClusterStatus>(),
        p.GetRequiredService<IHostApplicationLifetime>(),
        p.GetRequiredService<ILoggerFactory>())
    {
        Singletons = p.GetRequiredService<HostedSingletons>(),
        Topics = p.GetRequiredService<TopicServer>(),
        Hub = p.GetService<AgentHub>(),
        Roster = p.GetService<RosterKeeper>(),
        Links = p.GetRequiredService<MemberLinks>(),
    };

    private sealed class Disposer : IAsyncDisposable
    {
        public IAsyncDisposable? Target { get; set; }

        public ValueTask DisposeAsync() => Target?.DisposeAsync() ?? default;
    }
}
