using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Server;
using RpcNet.Server;

namespace RpcNet.Hosting.Reload;

/// <summary>What a changed configuration is applied to. Resolved at the first change, because the host creates these services when it starts.</summary>
internal sealed class ReloadTargets(IServiceProvider services)
{
    public IRpcCertificates Certificates => services.GetRequiredService<IRpcCertificates>();

    /// <summary>The settings with which the host started.</summary>
    public RpcNetSettings Initial => services.GetRequiredService<RpcNetSettings>();

    public IConfiguration? HostConfiguration => services.GetService<IConfiguration>();

    public TimeProvider Time => services.GetClock();

    public CanarySetting Canary => services.GetRequiredService<CanarySetting>();

    public ConcurrencyLimits Limits => services.GetRequiredService<ConcurrencyLimits>();

    /// <summary>Null unless this member accepts agents.</summary>
    public AcceptedAgentsSetting? Agents => services.GetService<AcceptedAgentsSetting>();

    /// <summary>Null outside a cluster.</summary>
    public IClusterMembership? Membership =>
        services.GetRequiredService<RpcNetRegistration>().HasCluster ? services.GetRequiredService<IClusterMembership>() : null;

    /// <summary>Reads and validates the current configuration.</summary>
    /// <exception cref="RpcNetStartupException">At least one setting is wrong; the message has all of them.</exception>
    public RpcNetSettings Read() => new(
        () => services.GetRequiredService<IOptionsFactory<RpcNetOptions>>().Create(Options.DefaultName),
        name => services.GetRequiredService<IOptionsFactory<RpcClientOptions>>().Create(name),
        services.GetRequiredService<RpcNetRegistration>(),
        services.GetRequiredService<RpcNetOptionsSetup>().SectionPath);

    /// <param name="name">The server's name; null for the process's own.</param>
    public RpcServer Server(string? name) =>
        name is null ? services.GetRequiredService<RpcServer>() : services.GetRequiredKeyedService<RpcServer>(name);
}
