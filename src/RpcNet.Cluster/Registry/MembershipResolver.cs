using System.Runtime.CompilerServices;
using RpcNet.Lifetime;
using RpcNet.Resolvers;

namespace RpcNet.Cluster.Registry;

/// <summary>Finds the members of this process's cluster.</summary>
internal sealed class MembershipResolver(Func<CancellationToken, IAsyncEnumerable<ClusterEvent>> subscribe, LocalHost? host = null) : IRpcResolver
{
    public bool WatchesHealth => true;

    public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
        Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var members = new Dictionary<NodeId, ClusterMember>();
        await foreach (var change in subscribe(cancellationToken).ConfigureAwait(false))
        {
            ClusterMember? failed = null;
            switch (change)
            {
                case ClusterSnapshot snapshot:
                    members = snapshot.Members.ToDictionary(static m => m.Id);
                    break;
                case NodeLeft left:
                    Remove(left.Member);
                    break;
                case NodeFailed gone:
                    Remove(gone.Member);
                    failed = gone.Member;
                    break;
                case NodeIdConflict:
                    continue;
                case MemberEvent changed:
                    // When a member restarts, its previous process has lost all of its calls.
                    if (members.TryGetValue(changed.Member.Id, out var before) && before.Generation != changed.Member.Generation)
                    {
                        failed = before;
                    }

                    members[changed.Member.Id] = changed.Member;
                    break;
                default:
                    continue;
            }

            var list = members.Values.Where(static m => m.State is MemberState.Alive or MemberState.Suspect).Select(ToEndpoint).ToList();
            if (failed is not null)
            {
                list.Add(ToEndpoint(failed) with { State = ResolvedState.Failed });
            }

            yield return list;
        }

        // The node has stopped. Services that call while they're disposed use the last list.
        await new TaskCompletionSource().Task.WaitAsync(cancellationToken).ConfigureAwait(false);

        void Remove(ClusterMember member)
        {
            if (members.TryGetValue(member.Id, out var known) && known.Generation == member.Generation)
            {
                members.Remove(member.Id);
            }
        }
    }

    private ResolvedEndpoint ToEndpoint(ClusterMember member) => new ResolvedMember(member)
    {
        Name = member.Name,
        Tags = member.Tags,
        OwnHost = member.IsLocal ? host : null,
        State = member.State == MemberState.Suspect ? ResolvedState.Suspect : ResolvedState.Ready,
    };
}
