using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Server;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds agents: processes that serve a cluster's calls although they can only dial out.</summary>
public static class RpcNetAgentExtensions
{
    /// <summary>
    /// Serves this host's services through a member of a cluster, without listening. Members call them with a target such as
    /// <c>agents:gpu=true</c>. The host starts even if no member answers, and keeps trying.
    /// </summary>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="members">What to dial, such as "hub.example:16000". Null uses <see cref="RpcNetAgentOptions.Members"/>.</param>
    /// <param name="configure">Sets the options, after the configuration.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder is that of a named server.</exception>
    public static IRpcNetBuilder AddAgent(this IRpcNetBuilder builder, string? members = null, Action<RpcNetAgentOptions>? configure = null)
    {
        var registration = RpcNetBuilder.ProcessOf(builder, nameof(AddAgent));
        registration.IsAgent = true;
        registration.HasCarriers = true;
        builder.Services.TryAddSingleton(static p => ActivatorUtilities.CreateInstance<HostedAgent>(p, p.GetClock()));
        builder.Services.Configure<RpcNetOptions>(options =>
        {
            options.Agent.Members = members is null ? options.Agent.Members : [members];
            configure?.Invoke(options.Agent);
        });
        return builder;
    }

    /// <summary>Lets agents connect to this member, and relays the calls that other members make to them.</summary>
    /// <param name="builder">The builder that AddRpcNet returned. This also calls AddCluster.</param>
    /// <param name="configure">Sets the options, after the configuration.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder is that of a named server.</exception>
    public static IRpcNetBuilder AcceptAgents(this IRpcNetBuilder builder, Action<RpcNetAcceptedAgentsOptions>? configure = null)
    {
        var registration = RpcNetBuilder.ProcessOf(builder, nameof(AcceptAgents));
        builder.AddCluster().Services.Configure<RpcNetOptions>(options => configure?.Invoke(options.AcceptedAgents));
        if (!registration.AcceptsAgents)
        {
            registration.AcceptsAgents = true;
            builder.Services.AddSingleton(CreateSetting);
            builder.Services.AddSingleton(CreateHub);
            builder.Services.AddSingleton(CreateRoster);
            builder.Services.AddSingleton<IConnectionHandler>(CreateHandler);
        }

        return builder;
    }

    private static AuditedConnectionHandler CreateHandler(IServiceProvider p)
    {
        var roster = p.GetRequiredService<RosterKeeper>();
        return new AuditedConnectionHandler(
            p.GetRequiredService<AgentHub>(),
            p.GetRequiredService<AuthorizationAudit>(),
            p.GetRequiredService<IRpcCertificates>(),
            p.GetClock())
        {
            OnRevoked = connection =>
            {
                if (connection.RemoteCertificate is { } certificate && AgentName.Find(certificate) is { } agent)
                {
                    roster.OnRefused(agent.Name, $"the certificate of '{agent.Name}' was revoked");
                }
            },
        };
    }

    private static AcceptedAgentsSetting CreateSetting(IServiceProvider p)
    {
        var options = p.GetRequiredService<RpcNetSettings>().Options.AcceptedAgents;
        var isDevelopment = p.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        return new AcceptedAgentsSetting(new AgentPermissions(options.AllowedTags, options.MaxAgents, isDevelopment));
    }

    private static RosterKeeper CreateRoster(IServiceProvider p) => new(
        p.GetRequiredService<ClusterNode>(),
        new Lazy<WorkerRegistry>(p.GetRequiredService<WorkerRegistry>),
        new Lazy<AgentDirectory>(() => p.GetRequiredService<AgentTargets>().Directory),
        p.GetRequiredService<AcceptedAgentsSetting>(),
        p.GetRequiredService<Journal>(),
        p.GetClock(),
        SafeLogger.Create(p.GetRequiredService<ILoggerFactory>(), AgentLog.Category));

    private static AgentHub CreateHub(IServiceProvider p)
    {
        var options = p.GetRequiredService<RpcNetSettings>().Options;
        var peers = p.GetRequiredService<PeerVerdicts>();
        var accepted = p.GetRequiredService<AcceptedAgentsSetting>();
        var hub = new AgentHub(
            p.GetRequiredService<ClusterNode>(),
            options.AcceptedAgents.MaxAgents,
            p.GetClock(),
            SafeLogger.Create(p.GetRequiredService<ILoggerFactory>(), AgentLog.Category))
        {
            PauseTimeout = options.Transport.GetPauseTimeout(p.GetService<IHostEnvironment>()),
            StreamLimit = options.Server.ToLimits().CallsPerConnection,
            Memory = p.GetRequiredService<RpcNetSettings>().Memory,
            RefuseAgent = (connection, agent) => AgentTrust.Refuse(peers.Identify(connection), connection.RemoteCertificate!, agent.Name),
            RefuseTags = agent => accepted.Current.RefuseTags(agent),
            RefuseCaller = connection =>
                peers.Identify(connection).Role >= PeerRole.Operator ? null : "only members and operators can call agents",
        };
        accepted.Changed += () => hub.Reconsider(accepted.Current.MaxAgents);
        hub.TagsRefused += p.GetRequiredService<RosterKeeper>().OnRefused;
        return hub;
    }
}
