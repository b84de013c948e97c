using System.Collections.Immutable;
using System.Net;

namespace RpcNet.Cluster.Membership;

/// <summary>Searches in a view, which is in order of id.</summary>
internal static class MemberQueries
{
    public static ClusterMember? Find(ImmutableArray<ClusterMember> members, NodeId id)
    {
        var (low, high) = (0, members.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = members[middle].Id.CompareTo(id);
            if (order == 0)
            {
                return members[middle];
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return null;
    }

    /// <summary>Whether a member with another id runs at an address.</summary>
    public static bool IsAnothers(ImmutableArray<ClusterMember> members, IPEndPoint address, NodeId id) =>
        members.Any(m => m.Id != id && m.State is (MemberState.Alive or MemberState.Suspect) && m.Address.Equals(address));
}
