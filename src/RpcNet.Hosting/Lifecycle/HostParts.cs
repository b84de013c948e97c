using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Cluster;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Health;
using RpcNet.Hosting.Reload;
using RpcNet.Hosting.Server;
using RpcNet.Transports;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>What <see cref="HostLifecycle"/> starts and stops.</summary>
internal sealed class HostParts
{
    public required RpcNetSettings Settings { get; init; }

    public required IRpcCertificates Certificates { get; init; }

    public required ITransport Transport { get; init; }

    /// <summary>The process's own server, then the named ones.</summary>
    public required IReadOnlyList<HostedServer> Servers { get; init; }

    public required OutsideDoors Outside { get; init; }

    /// <summary>Null outside a cluster.</summary>
    public required HostedMember? Member { get; init; }

    /// <summary>Null unless the process is an agent.</summary>
    public required HostedAgent? Agent { get; init; }

    public required ReloadService Reload { get; init; }

    public required FollowedHealth Health { get; init; }

    public required ShutdownBudget Budget { get; init; }

    /// <summary>Whether there are other hosted services. Without them, a member joins as ready and saves a round of gossip.</summary>
    public required bool HasApplicationServices { get; init; }

    public required Func<IEnumerable<IHostedService>> ListServices { get; init; }

    /// <summary>Makes the container dispose an object before all services that exist now, so that no call reaches a disposed service.</summary>
    public required Action<IAsyncDisposable> DisposeFirst { get; init; }
}
