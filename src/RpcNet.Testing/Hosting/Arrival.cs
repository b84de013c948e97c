using RpcNet.Client;
using RpcNet.Cluster.Agents;
using RpcNet.Cluster.Director;
using RpcNet.Testing.InMemory;

namespace RpcNet.Testing.Hosting;

/// <summary>
/// Decides when hosts that have just started can be called: when they are on every list of servers that should have
/// them. It makes no calls, so the application sees nothing of it.
/// </summary>
/// <remarks>
/// The conditions follow the way that the news takes. Each is created only when the ones before it have held, so it
/// can use their results. Hosts that are refused or can't be reached aren't awaited. Not thread-safe.
/// </remarks>
internal sealed class Arrival : IDisposable
{
    /// <summary>
    /// When a start returns anyway, since a test may keep hosts apart in ways that this class can't see. It's the time
    /// that members need to find a restarted seed.
    /// </summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly List<StartedHost> _hosts;
    private readonly HashSet<StartedHost> _new;
    private readonly IEnumerator<Func<bool>> _conditions;
    private bool _hasCondition;

    public Arrival(InMemoryNetwork network, IEnumerable<StartedHost> newcomers)
    {
        _hosts = StartedHost.ListOn(network);
        _new = [.. newcomers];
        _conditions = MeetSeeds().Concat(ListMembers()).Concat(ConnectAgents()).Concat(ListAgents()).Concat(UpdateChannels())
            .GetEnumerator();
        _hasCondition = _conditions.MoveNext();
    }

    /// <summary>Passes the conditions that hold now. Returns whether none is left.</summary>
    public bool Advance()
    {
        while (_hasCondition && _conditions.Current())
        {
            _hasCondition = _conditions.MoveNext();
        }

        return !_hasCondition;
    }

    public void Dispose() => _conditions.Dispose();

    private static Func<bool> Between(StartedHost one, StartedHost other, Func<bool> condition) =>
        () => !one.Reaches(other) || condition();

    private IEnumerable<Func<bool>> MeetSeeds()
    {
        foreach (var member in _hosts)
        {
            foreach (var seed in _hosts.Where(seed => AnyIsNew(member, seed) && member.HasSeed(seed)))
            {
                // A failure says nothing about a seed that has started later.
                var isSeedOlder = _hosts.IndexOf(seed) < _hosts.IndexOf(member);
                yield return Between(member, seed, () => member.HasMember(seed) || IsRefused());

                bool IsRefused() => isSeedOlder && member.Node!.Connections.Dialer.FailureOf([seed.Address!]) is not null;
            }
        }
    }

    private IEnumerable<Func<bool>> ListMembers()
    {
        foreach (var member in _new)
        {
            foreach (var other in FindCluster(member))
            {
                yield return Between(member, other, () => ListEachOther() || IsOut(member) || IsOut(other));

                bool ListEachOther() => Lists(member, other) && Lists(other, member);
            }
        }

        static bool Lists(StartedHost caller, StartedHost server) =>
            caller == server || server.FindIn(caller.Registry!.Endpoints.List()) is not null;

        static bool IsOut(StartedHost member) =>
            member.Node!.Exclusion is not null || member.Node.Loop.Read(static (machine, _) => machine.HasLeft);
    }

    private IEnumerable<Func<bool>> ConnectAgents()
    {
        var hubs = _hosts.FindAll(static host => host.Hub is not null);

        // Earlier attempts may have failed because the hub hadn't started.
        var failures = _new.Where(static host => host is { IsReady: true, Agent.Record: not null })
            .ToDictionary(static host => host, static host => host.Agent.Failures);
        foreach (var (host, before) in failures)
        {
            yield return () => host.Agent.Hub is not null || host.Agent.Failures > before || !hubs.Exists(host.Reaches);
        }
    }

    private IEnumerable<Func<bool>> ListAgents()
    {
        foreach (var hub in _hosts.Where(static host => host.Hub is not null))
        {
            // A hub answers an agent before it lists the agent.
            var agents = _hosts.FindAll(IsHeld);
            yield return () => hub.Hub!.Agents.Count >= agents.Count(IsHeld);

            foreach (var caller in FindCluster(hub))
            {
                foreach (var agent in agents.Where(agent => AnyIsNew(caller, agent)))
                {
                    yield return Between(caller, hub, () => !IsHeld(agent) || Lists(caller, agent.Agent.Record!));
                }
            }

            bool IsHeld(StartedHost host) => hub.ListensAt(host.Agent.Hub) && hub.Reaches(host);
        }

        static bool Lists(StartedHost caller, AgentRecord agent) => !caller.Agent.Misses(agent) && caller.Channels
            .Where(channel => channel.Target.Resolver is AgentResolver resolver && resolver.Selects(agent))
            .All(channel => channel.Endpoints.Any(server => server.EndpointId == agent.Id));
    }

    private IEnumerable<Func<bool>> UpdateChannels()
    {
        var servers = _hosts.FindAll(static host => host.IsReady);
        foreach (var caller in _hosts)
        {
            foreach (var channel in caller.Channels.ToList())
            {
                foreach (var server in servers)
                {
                    foreach (var condition in FollowDirector(caller, channel, server).Concat(FindAddress(channel, server)))
                    {
                        yield return Between(caller, server, () => !channel.FollowsServers || condition());
                    }
                }
            }
        }
    }

    private IEnumerable<Func<bool>> FollowDirector(StartedHost caller, RpcChannel channel, StartedHost director)
    {
        if (channel.Target.Resolver is not DirectorResolver resolver || !resolver.Directors.Any(director.ListensAt))
        {
            yield break;
        }

        foreach (var worker in FindCluster(director).Where(worker => AnyIsNew(caller, director, worker)))
        {
            yield return () => worker.FindIn(channel.Endpoints) is not null || !IsExpected(worker);
        }

        bool IsExpected(StartedHost worker) => channel.Endpoints.Length < DirectorResolver.MaxWorkers
            && worker.FindIn(director.Registry!.Endpoints.List()) is { } listed
            && resolver.Expects(director.Registry, listed);
    }

    /// <summary>A channel that has called too early remembers for a while that the name or the address has failed.</summary>
    private IEnumerable<Func<bool>> FindAddress(RpcChannel channel, StartedHost server)
    {
        if (!_new.Contains(server) || !server.ListensAt(channel.Target.EndPoint))
        {
            yield break;
        }

        yield return () =>
        {
            if (channel.Endpoints.FirstOrDefault(known => server.ListensAt(known.Address)) is { } found)
            {
                return !channel.IsBackingOff(found);
            }

            channel.RefreshServers();
            return false;
        };
    }

    /// <summary>Returns the members that a host is connected with, directly or through others, and the host itself.</summary>
    private List<StartedHost> FindCluster(StartedHost host)
    {
        if (host.Node is null)
        {
            return [];
        }

        List<StartedHost> cluster = [host];
        for (var i = 0; i < cluster.Count; i++)
        {
            var member = cluster[i];
            cluster.AddRange([.. _hosts.Except(cluster).Where(other => member.HasMember(other) || other.HasMember(member))]);
        }

        return cluster;
    }

    private bool AnyIsNew(params StartedHost[] hosts) => _new.Overlaps(hosts);
}
