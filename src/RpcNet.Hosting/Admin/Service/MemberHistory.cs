using System.Collections.Concurrent;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Remembers what the members' tags no longer tell. One thread records, and any may read.</summary>
internal sealed class MemberHistory
{
    private const int MaxFormerRoles = 64;

    private readonly ConcurrentDictionary<NodeIdentity, DateTimeOffset> _drainChanges = new();
    private readonly ConcurrentDictionary<string, DateTimeOffset> _formerRoles = new(StringComparer.Ordinal);

    /// <summary>When a member was last drained or resumed; null if this member hasn't seen that.</summary>
    public DateTimeOffset? FindDrainChange(NodeIdentity member) => _drainChanges.TryGetValue(member, out var time) ? time : null;

    /// <summary>The roles that have lost a member since a time.</summary>
    public List<string> FindFormerRoles(DateTimeOffset since) => [.. _formerRoles.Where(r => r.Value >= since).Select(static r => r.Key).Order(StringComparer.Ordinal)];

    public void Record(ClusterEvent change)
    {
        if (change is TagsChanged tags)
        {
            if (MemberConditions.IsDraining(tags.PreviousTags) != MemberConditions.IsDraining(tags.Member.Tags))
            {
                _drainChanges[tags.Member.Identity] = change.Timestamp;
            }

            if (MemberConditions.RoleOf(tags.PreviousTags) is { } role && role != MemberConditions.RoleOf(tags.Member.Tags))
            {
                AddFormerRole(role, change.Timestamp);
            }
        }
        else if (change is MemberEvent { Member: var gone } and (NodeLeft or NodeFailed))
        {
            _drainChanges.TryRemove(gone.Identity, out _);
            if (MemberConditions.RoleOf(gone.Tags) is { } role)
            {
                AddFormerRole(role, change.Timestamp);
            }
        }
    }

    private void AddFormerRole(string role, DateTimeOffset time)
    {
        _formerRoles[role] = time;
        if (_formerRoles.Count > MaxFormerRoles)
        {
            _formerRoles.TryRemove(_formerRoles.MinBy(static r => r.Value).Key, out _);
        }
    }
}
