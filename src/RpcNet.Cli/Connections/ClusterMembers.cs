using System.Collections.Frozen;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Agents;
using RpcNet.Resolvers;

namespace RpcNet.Cli.Connections;

/// <summary>Creates a target in the host that has the command's certificates.</summary>
internal delegate RpcTarget TargetFactory(IServiceProvider services);

/// <summary>The servers of a "cluster:" target. The tool isn't a member, so it asks one, once for each command.</summary>
internal sealed class ClusterMembers(IReadOnlyList<ResolvedEndpoint> members) : IRpcResolver
{
    /// <summary>Asks a member's admin service for the members that match, or for those that relay calls to agents.</summary>
    /// <exception cref="RpcFaultException">The member doesn't tell, or no member matches.</exception>
    public static async Task<TargetFactory> FindAsync(RpcChannel member, TargetText target, CancellationToken cancellationToken)
    {
        var all = await member.CreateClient<IAdminService>().WatchAsync(new WatchRequest(), cancellationToken).FirstAsync(cancellationToken).ConfigureAwait(false);
        var live = all.Members.FindAll(static m => m.State is MemberState.Alive or MemberState.Suspect);
        if (target.Scheme == TargetText.Agents)
        {
            return services => ToAgents(services.GetRequiredService<AgentTargets>(), live, target.Tags);
        }

        var wanted = TagExpression.Parse(string.IsNullOrWhiteSpace(target.Tags) ? "role=worker" : target.Tags);
        var found = live.Where(m => wanted.Matches(m.Tags)).Select(m => ToEndpoint(m, all.Cluster)).OfType<ResolvedEndpoint>().ToList();
        return found.Count > 0
            ? _ => new RpcTarget($"cluster:{wanted}", new ClusterMembers(found))
            : throw new RpcFaultException(RpcStatusCode.Unavailable, $"No member matches '{wanted}'. 'rpcnet members' shows their tags.");
    }

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return members;

        // The channel would ask again if the sequence ended.
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken).ConfigureAwait(false);
    }

    private static RpcTarget ToAgents(AgentTargets agents, List<MemberInfo> members, string tags)
    {
        agents.SetHubs(members.Where(static m => m.AcceptsAgents == true).Select(static m => (m.Id, IPEndPoint.Parse(m.Address!))));
        return agents.Create(tags);
    }

    private static ResolvedEndpoint? ToEndpoint(MemberInfo member, string? cluster) =>
        !IPEndPoint.TryParse(member.Address ?? "", out var address) ? null : new(member.Id, address)
        {
            Name = member.Name,
            ServerId = member.Id,
            Expected = member.Expect(cluster),
            Tags = member.Tags.ToFrozenDictionary(StringComparer.Ordinal),
            State = member.IsDraining ? ResolvedState.Draining
                : member.State == MemberState.Suspect ? ResolvedState.Suspect
                : ResolvedState.Ready,
        };
}
