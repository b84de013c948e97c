using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Server;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Transports;

namespace RpcNet.Hosting.Agents;

/// <summary>The agent of a host, created from its settings and certificates.</summary>
internal sealed class HostedAgent(
    RpcNetSettings settings,
    IRpcCertificates certificates,
    ITransport transport,
    CarriedListener listener,
    LocalHost host,
    IHostEnvironment environment,
    TimeProvider time,
    ILoggerFactory loggers,
    IServiceProvider services,
    TestHostMarker? test = null,
    AgentProbe? probe = null) : IHealthCheck
{
    /// <summary>Null before the start.</summary>
    public Agent? Agent { get; private set; }

    private RpcNetAgentOptions Options => settings.Options.Agent;

    /// <exception cref="RpcNetStartupException">The certificate doesn't fit.</exception>
    public void Start()
    {
        var record = new AgentRecord(FindName(), RandomNumberGenerator.GetInt32(int.MaxValue), Sequence: 0, [.. Options.Tags]);
        var dialer = new HubDialer([.. Options.Members.SelectMany(ListText.Split).Select(ReadAddress)], transport, CreateOptions, time);
        host.ClusterName = settings.Options.Cluster.ClusterName ?? ClusterOptions.DefaultClusterName;
        Agent = new Agent(dialer, carrier => listener.ServeAsync(carrier), time, SafeLogger.Create(loggers, AgentLog.Category));
        if (certificates is RpcCertificates own)
        {
            RenewWithCertificate(Agent, own);
        }

        probe?.Attach(Agent, dialer, record);
        Agent.Start(record, host.Ready);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((Agent is null ? "the application is starting" : Agent.Problem) is { } problem
            ? new HealthCheckResult(context.Registration.FailureStatus, problem)
            : HealthCheckResult.Healthy("connected to a member"));

    private static void RenewWithCertificate(Agent agent, RpcCertificates certificates)
    {
        var shown = ReadThumbprint();
        certificates.Changed += () =>
        {
            if (ReadThumbprint() != shown)
            {
                shown = ReadThumbprint();
                agent.Renew();
            }

            return Task.CompletedTask;
        };

        string? ReadThumbprint() => AgentTrust.GetIdentity(certificates)?.Certificate.Thumbprint;
    }

    private EndPoint ReadAddress(string text) => WebSocketEndPoint.Read(text).Value is { } url
        ? (EndPoint?)test?.Replace(url) ?? CreateRoute(url)
        : AddressText.Read(text).Value;

    private WebSocketEndPoint CreateRoute(Uri url) => new WebSocketEndPoint(url, listener.Engine)
    {
        Resolver = transport,
        Headers = UpgradeHeaders.Create(Options.Upgrade.Combine(services), services),
    };

    private string FindName()
    {
        var certificate = AgentTrust.GetIdentity(certificates)?.Certificate;
        if (certificate is null || AgentTrust.StatesOtherRole(certificate))
        {
            throw new RpcNetStartupException($"{settings.Section}:Certificates: there's no agent's certificate. {AgentTrust.Remedy}.");
        }

        var named = AgentName.Find(certificate)?.Name;
        if (Options.Name is not { Length: > 0 } configured)
        {
            return named ?? (AgentRecord.IsName(environment.ApplicationName ?? "") ? environment.ApplicationName! : "agent");
        }

        return (named ?? configured) == configured ? configured : throw new RpcNetStartupException(
            $"{settings.Section}:Agent:Name = '{configured}': the certificate is that of the agent '{named}'. Remove the setting.");
    }

    private TransportConnectOptions CreateOptions(EndPoint hub, string? name) => AgentTrust.CreateOptions(
        hub,
        new TlsClientOptions
        {
            TargetHost = certificates.ClusterTargetHost ?? name,
            SelectIdentity = () => AgentTrust.GetIdentity(certificates),
            ValidateServer = peer => AgentTrust.ValidateHub(certificates, peer),
        },
        settings.Options.Transport,
        settings.Memory,
        environment);
}
