using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Server;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Hosting.Agents;

/// <summary>A host's view of the cluster's agents. It asks for them from the first use on. Thread-safe.</summary>
internal sealed class AgentTargets : IAsyncDisposable, IDisposable
{
    private readonly AgentDirectory _directory;
    private readonly Lazy<Task> _following;

    public AgentTargets(IServiceProvider services, RpcNetSettings settings, RpcNetRegistration registration, IRpcCertificates certificates)
    {
        var isReported = !registration.HasCluster;
        var environment = services.GetService<IHostEnvironment>();
        _following = new(() => isReported ? Task.CompletedTask : FollowAsync(services));
        _directory = new AgentDirectory(new AgentAccess(
            services.GetRequiredService<ITransport>(),
            services.GetRequiredService<CarriedListener>().Engine,
            services.GetClock(),
            SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), AgentLog.Category))
        {
            CreateOptions = hub =>
                AgentTrust.CreateOptions(
                    hub.Address, CreateTls().For(null, hub.Id), settings.Options.Transport, settings.Memory, environment),
            ValidateAgent = (peer, name) => AgentTrust.Refuse(
                ConnectedPeers.Identify(certificates, peer with { TargetHost = null }, isReported), peer.Certificate, name),
        });

        TlsClientOptions CreateTls() => new()
        {
            TargetHost = certificates.ClusterTargetHost,
            SelectIdentity = () => certificates.ClusterIdentity,
            ValidateServer = certificates.GetWorkerValidator(client: null, isReported),
        };
    }

    public AgentDirectory Directory
    {
        get
        {
            _ = _following.Value;
            return _directory;
        }
    }

    /// <exception cref="FormatException">The expression is malformed.</exception>
    public RpcTarget Create(string tags)
    {
        var expression = TagExpression.Parse(tags);
        return new RpcTarget($"{TargetText.Agents}:{expression}", new AgentResolver(Directory, expression));
    }

    /// <summary>For a process outside the cluster: names the members that accept agents, by node id and address.</summary>
    public void SetHubs(IEnumerable<(string Id, IPEndPoint Address)> hubs) =>
        _directory.SetHubs(hubs.Select(static hub => new HubAddress(hub.Id, Generation: 0, hub.Address)));

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public ValueTask DisposeAsync() => _directory.DisposeAsync();

    private async Task FollowAsync(IServiceProvider services)
    {
        services.GetService<AgentProbe>()?.Directory = _directory;
        var registry = services.GetRequiredService<WorkerRegistry>();
        var local = services.GetService<AgentHub>()?.Agents;
        await registry.Endpoints.Attempted.ConfigureAwait(false);
        registry.Endpoints.ListChanged += () => _directory.SetHubs(ListHubs());
        _directory.SetHubs(ListHubs());

        // The directory enumerates under its lock, so an older list can't overwrite a newer one.
        IEnumerable<HubAddress> ListHubs()
        {
            foreach (var member in registry.Members.Select(static w => w.Member).Where(static m => m.AcceptsAgents))
            {
                yield return new HubAddress(
                    member.Id.Value, member.Generation, member.Address, member.IsLocal ? local : null, member.ClusterName);
            }
        }
    }
}
