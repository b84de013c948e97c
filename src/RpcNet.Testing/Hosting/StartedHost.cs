using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Testing.InMemory;

namespace RpcNet.Testing.Hosting;

/// <summary>A host on a test's network, and what it knows of the other hosts. It can be read after the host has ended.</summary>
internal sealed class StartedHost(IServiceProvider services, InMemoryTransport transport)
{
    private static readonly ConditionalWeakTable<InMemoryNetwork, List<StartedHost>> s_hosts = [];

    private readonly LocalHost? _host = services.GetService<LocalHost>();
    private readonly TestHostMarker _marker = services.GetRequiredService<TestHostMarker>();
    private readonly string[] _seeds =
        [.. services.GetRequiredService<IOptions<RpcNetOptions>>().Value.Cluster.Seeds];

    public InMemoryTransport Transport => transport;

    /// <summary>Null if the host has no server.</summary>
    public IPEndPoint? Address { get; } = services.GetService<IRpcNetEndpoint>()?.LocalEndPoint;

    /// <summary>Null unless the host is a member.</summary>
    public ClusterNode? Node { get; } = services.GetService<ClusterNode>();

    /// <summary>Null unless the host is a member.</summary>
    public WorkerRegistry? Registry { get; } = services.GetService<WorkerRegistry>();

    /// <summary>Null unless the host accepts agents.</summary>
    public AgentHub? Hub { get; } = services.GetService<AgentHub>();

    public AgentProbe Agent { get; } = services.GetRequiredService<AgentProbe>();

    /// <summary>The channels that have a list of servers, or are getting one. Other channels will get a current list.</summary>
    public IEnumerable<RpcChannel> Channels => _marker.Channels.Cast<RpcChannel>().Where(static c => c.FollowsServers);

    /// <summary>Whether the application has started.</summary>
    public bool IsReady => _host is { Ready.IsCompleted: true };

    private bool HasEnded => _host is not { IsStopping: false } || transport.IsHalted || transport.IsKilled;

    /// <summary>Returns the hosts that run on a network, the oldest first.</summary>
    public static List<StartedHost> ListOn(InMemoryNetwork network)
    {
        var hosts = s_hosts.GetOrCreateValue(network);
        lock (hosts)
        {
            hosts.RemoveAll(static host => host.HasEnded);
            return [.. hosts];
        }
    }

    /// <summary>Adds a host to those of its network, unless it's there already. RpcNet must have started in the host.</summary>
    public static StartedHost Register(IServiceProvider services)
    {
        var host = services.GetRequiredService<StartedHost>();
        var hosts = s_hosts.GetOrCreateValue(host.Transport.Network);
        lock (hosts)
        {
            if (!hosts.Contains(host))
            {
                hosts.Add(host);
            }
        }

        return host;
    }

    /// <summary>False if the test has stopped, killed or paused one of the hosts, or has cut the link between them.</summary>
    public bool Reaches(StartedHost other) => CanSendTo(other) && other.CanSendTo(this);

    public bool ListensAt(EndPoint? address)
    {
        if (address is DnsEndPoint name)
        {
            return name.Port == Address?.Port && transport.Network.Resolve(name.Host).Contains(Address.Address);
        }

        return Address?.Equals(address) == true;
    }

    public bool ListensAt(string address) => HostPort.TryParse(address, out var parsed) && ListensAt(parsed);

    public bool HasSeed(StartedHost other) =>
        Node is not null && Node.ClusterName == other.Node?.ClusterName && _seeds.Any(other.ListensAt);

    /// <summary>Whether the other host's present process is on this host's list of members.</summary>
    public bool HasMember(StartedHost other) => other.Node?.Local is { } member && Node?.Find(member.Id)?.Identity == member.Identity;

    /// <summary>Returns this member's entry in a list of servers; null if it's missing or is from an earlier phase of the start.</summary>
    public RpcEndpoint? FindIn(IEnumerable<RpcEndpoint> servers)
    {
        var member = Node!.Local;
        var id = ResolvedMember.IdOf(member.Identity);
        var phase = member.GetTag(StateTags.Starting);
        return servers.FirstOrDefault(server => server.EndpointId == id && server.Tags.GetValueOrDefault(StateTags.Starting) == phase);
    }

    private bool CanSendTo(StartedHost other) => !HasEnded && !transport.Network.GetLink(transport, other.Transport).IsCut;
}
