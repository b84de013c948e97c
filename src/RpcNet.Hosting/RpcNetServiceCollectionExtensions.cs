using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Diagnostics;
using RpcNet.Hosting;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Clients;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Health;
using RpcNet.Hosting.Lifecycle;
using RpcNet.Hosting.Server;
using RpcNet.Hosting.Transports;
using RpcNet.Lifetime;
using RpcNet.Server;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;
using ServiceScope = RpcNet.Hosting.Server.ServiceScope;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds RpcNet to a host.</summary>
public static partial class RpcNetServiceCollectionExtensions
{
    /// <summary>Serves calls, configured by the section "RpcNet" of the host's configuration.</summary>
    /// <returns>A builder for what is served.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services)
    {
        AddServer(services);
        return new RpcNetBuilder(services, name: null);
    }

    /// <summary>Serves calls, configured by a section.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="section">
    /// Bound to <see cref="RpcNetOptions"/>, usually <c>builder.Configuration.GetSection("RpcNet")</c>. Of a whole configuration, the
    /// section "RpcNet" is taken.
    /// </param>
    /// <returns>A builder for what is served.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        AddServer(services).Section = section;
        return new RpcNetBuilder(services, name: null);
    }

    /// <summary>Serves calls, configured by the section "RpcNet" of the host's configuration and by code.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Sets the options, after the configuration.</param>
    /// <returns>A builder for what is served.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services, Action<RpcNetOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        AddServer(services);
        services.Configure(configure);
        return new RpcNetBuilder(services, name: null);
    }

    /// <summary>
    /// Adds a further server with its own port, services and filters, configured by <c>RpcNet:Servers:&lt;name&gt;</c>.
    /// </summary>
    /// <remarks>
    /// Its <see cref="IRpcNetEndpoint"/> and <see cref="RpcServer"/> are resolved by the name: <c>[FromKeyedServices("name")]</c>.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The server's name.</param>
    /// <returns>A builder for what it serves.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services, string name) => AddNamed(services, name, static _ => { });

    /// <summary>Adds a further server, as <see cref="AddRpcNet(IServiceCollection, string)"/> does, configured by a section.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The server's name.</param>
    /// <param name="section">Bound to <see cref="RpcNetNamedServerOptions"/> instead of <c>RpcNet:Servers:&lt;name&gt;</c>.</param>
    /// <returns>A builder for what it serves.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services, string name, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return AddNamed(services, name, registration => registration.Section = section);
    }

    /// <summary>Adds a further server, as <see cref="AddRpcNet(IServiceCollection, string)"/> does, and sets its options.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The server's name.</param>
    /// <param name="configure">Sets the options, after the configuration.</param>
    /// <returns>A builder for what it serves.</returns>
    public static IRpcNetBuilder AddRpcNet(this IServiceCollection services, string name, Action<RpcNetNamedServerOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return AddNamed(services, name, registration => registration.Configure.Add(configure));
    }

    private static RpcNetBuilder AddNamed(IServiceCollection services, string name, Action<ServerRegistration> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var process = AddCore(services);
        if (!process.Servers.TryGetValue(name, out var registration))
        {
            process.Servers[name] = registration = new ServerRegistration(name);
            AddServer(services, registration);
        }

        configure(registration);
        return new RpcNetBuilder(services, registration.Name);
    }

    /// <summary>What a further server has of its own.</summary>
    private static void AddServer(IServiceCollection services, ServerRegistration registration)
    {
        var name = registration.Name!;
        services.AddKeyedSingleton(name, (p, _) => new ServerAuthorization(registration, p));
        services.AddKeyedSingleton(name, (p, _) => CreateServer(p, registration, p.GetRequiredKeyedService<ServerAuthorization>(name)));
        services.AddKeyedSingleton<RpcNetEndpoint>(name);
        services.AddKeyedSingleton<IRpcNetEndpoint>(name, static (p, key) => p.GetRequiredKeyedService<RpcNetEndpoint>(key));
    }

    /// <summary>What servers and clients share.</summary>
    private static RpcNetRegistration AddCore(IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (RpcNetRegistration.Find(services) is { } existing)
        {
            return existing;
        }

        var registration = new RpcNetRegistration { Services = services };
        services.AddSingleton(registration);
        services.AddSingleton<ServedContracts>(registration.ListContracts);
        services.AddOptions();
        services.AddSingleton<IConfigureOptions<RpcNetOptions>, TokenDefaults>();
        services.AddSingleton<RpcNetOptionsSetup>();
        services.AddSingleton<IConfigureOptions<RpcNetOptions>>(static p => p.GetRequiredService<RpcNetOptionsSetup>());
        services.AddSingleton<IPostConfigureOptions<RpcNetOptions>>(static p => new CertificateDefaults(
            p.GetRequiredService<RpcNetRegistration>(), p.GetService<IHostEnvironment>(), TimeProvider.System));
        services.AddSingleton<IValidateOptions<RpcNetOptions>>(static p => p.GetRequiredService<RpcNetOptionsSetup>());
        services.AddSingleton<IConfigureOptions<RpcClientOptions>>(static p => p.GetRequiredService<RpcNetOptionsSetup>());
        services.AddSingleton<IValidateOptions<RpcClientOptions>>(static p => p.GetRequiredService<RpcNetOptionsSetup>());
        services.AddSingleton(static p => new RpcNetSettings(
            () => p.GetRequiredService<IOptions<RpcNetOptions>>().Value,
            p.GetRequiredService<IOptionsMonitor<RpcClientOptions>>().Get,
            p.GetRequiredService<RpcNetRegistration>(),
            p.GetRequiredService<RpcNetOptionsSetup>().SectionPath,
            p.GetRequiredService<RpcNetOptionsSetup>().Origins));

        // Packages that are no friends of Core get their loggers from here.
        services.AddKeyedSingleton<Func<string, ILogger>>(
            typeof(IRpcNetBuilder), static (p, _) => category => SafeLogger.Create(p.GetRequiredService<ILoggerFactory>(), category));
        AddTransportAndClock(services);
        services.TryAddSingleton<IRpcCertificates, RpcCertificates>();
        services.TryAddSingleton<RpcNet.IRpcContextAccessor, RpcNet.RpcContextAccessor>();
        services.AddSingleton<RpcNetEndpoint>();
        services.AddSingleton<IRpcNetEndpoint>(static p => p.GetRequiredService<RpcNetEndpoint>());
        services.AddSingleton(CreateCarriedListener);
        services.AddSingleton<CanarySetting>();
        services.AddSingleton<ConcurrencyLimits>();
        services.AddSingleton<FollowedHealth>();
        services.AddSingleton<AgentTargets>();
        services.AddSingleton<AmbientWork>();
        services.AddSingleton<SharedServices>();
        services.AddSingleton<RequestScopes>();
        services.AddScoped<ScopeOwner>();
        services.AddSingleton(static p => ActivatorUtilities.CreateInstance<ClientChannels>(p, p.GetClock()));
        services.TryAddSingleton<IRpcChannelFactory>(static p => p.GetRequiredService<ClientChannels>());
        services.AddSingleton<PeerVerdicts>();
        services.AddSingleton<PolicyServices>();
        services.AddSingleton(static p => ActivatorUtilities.CreateInstance<AuthorizationAudit>(p, p.GetClock()));
        services.AddSingleton(static p => new ServerAuthorization(p.GetRequiredService<RpcNetRegistration>().Server, p));
        services.AddSingleton(static p => CreateServer(p, p.GetRequiredService<RpcNetRegistration>().Server, p.GetRequiredService<ServerAuthorization>()));
        services.AddSingleton<IConnectionHandler>(static p => new AuditedConnectionHandler(
            p.GetRequiredService<RpcServer>(),
            p.GetRequiredService<AuthorizationAudit>(),
            p.GetRequiredService<IRpcCertificates>(),
            p.GetClock()));
        LifecycleRegistration.Add(services);
        return registration;
    }

    private static void AddTransportAndClock(IServiceCollection services)
    {
        ServiceDescriptor[] own =
        [
            ServiceDescriptor.Singleton<IRpcTransportFactory>(static p => new TransportFactory(
                p.GetRequiredService<ILoggerFactory>(),
                TimeProvider.System,
                p.GetRequiredService<RpcNetSettings>().Options.Transport,
                GetTlsPolicy(p),
                () => TransportKeys.Derive(p.GetRequiredService<RpcNetSettings>(), p.GetRequiredService<IHostEnvironment>()))),
            ServiceDescriptor.Singleton(static p => p.GetRequiredService<IRpcTransportFactory>()
                .Create(p.GetRequiredService<RpcNetSettings>().Options.Transport.Engine)),
        ];
        services.TryAdd(own);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddKeyedSingleton(HostClock.Key, (p, _) => Tuple.Create(HostClock.Choose(p, Array.Exists(own, IsReplaced))));

        bool IsReplaced(ServiceDescriptor entry) => services.LastOrDefault(d => d.ServiceType == entry.ServiceType) != entry;
    }

    private static TlsPolicy GetTlsPolicy(IServiceProvider p) => p.GetRequiredService<RpcNetSettings>().Options.Transport
        .GetTlsPolicy(p.GetService<IHostEnvironment>(), p.GetService<SystemTls>() ?? SystemTls.Current);

    private static CarriedListener CreateCarriedListener(IServiceProvider p)
    {
        var loggers = p.GetRequiredService<ILoggerFactory>();
        var tls = GetTlsPolicy(p);
        return new CarriedListener(
            new TcpTransport(loggers, p.GetClock()) { Platform = tls.Platform, AllowTls12 = tls.AllowsTls12 },
            SafeLogger.Create<RpcListener>(loggers));
    }

    private static RpcNetRegistration AddServer(IServiceCollection services)
    {
        var registration = AddCore(services);
        registration.HasServer = true;
        return registration;
    }

    private static RpcServer CreateServer(IServiceProvider provider, ServerRegistration registration, ServerAuthorization authorization)
    {
        var options = provider.GetRequiredService<RpcNetSettings>().Options;
        var serving = options.Server;
        var scopes = provider.GetRequiredService<IServiceScopeFactory>();
        var peers = provider.GetRequiredService<PeerVerdicts>();
        var forwards = provider.GetRequiredService<RpcNetSettings>().HasForwardingClient;
        var map = new RpcServiceMap { Limits = null };
        foreach (var add in registration.Services)
        {
            add(map, provider);
        }

        var health = options.Server.FollowHealthChecks ? provider.GetRequiredService<FollowedHealth>() : null;
        if (health is not null)
        {
            map.AddFailingChecks(() => health.Failing);
        }

        map.AddDescriptions();
        provider.GetRequiredService<ConcurrencyLimits>().Add(registration, map, options.Server);
        var server = new RpcServer(
            map,
            new RpcServerOptions
            {
                Limits = serving.ToLimits(),
                Compression = new RpcNet.RpcCompressionOptions { Algorithm = options.Compression },
                MaxConcurrentCalls = serving.MaxConcurrentCalls,
                MaxConnections = options.Server.MaxConnections,
                MaxConnectionAge = options.Server.MaxConnectionAge,
                Memory = provider.GetRequiredService<RpcNetSettings>().Memory,
                MaxArrivingBytes = options.Server.MaxArrivingBytes,
                PauseTimeout = options.Transport.GetPauseTimeout(provider.GetService<IHostEnvironment>()),
                EnableDetailedErrors = serving.EnableDetailedErrors,
                Serializers = registration.Serializers,
                Filters = registration.Filters,
                OverloadControl = options.Server.OverloadControl,
                HasChangingLimits = true,
                CallerKey = options.Server.CallerKey,
                AcceptsUsers = registration.AcceptsUsers,
                IsMember = caller => peers.RefuseMember(caller) is null,
                IsAgent = connection => AgentName.IsOfAgent(connection.RemoteCertificate, options.Cluster.ClusterName),
                AllowsAgents = options.Authorization.AllowAgents,
                CreateGuard = authorization.CreateGuard,
                CreateScope = () => ServiceScope.Create(scopes),
                OnCallStarting = forwards ? static call => ScopeOwner.Claim(call.Services) : null,
            },
            provider.GetRequiredService<ILoggerFactory>(),
            provider.GetClock())
        {
            Host = provider.GetRequiredService<LocalHost>(),
        };
        health?.Add(server);
        foreach (var tell in registration.Served)
        {
            tell(server, provider);
        }

        return server;
    }
}
