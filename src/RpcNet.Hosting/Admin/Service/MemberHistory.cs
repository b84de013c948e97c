using System.Collections.Concurrent;
using RpcNet.Cluster;

namespace RpcNet.Hosting.Admin;

/// <summary>Remembers what the members' tags no longer tell. One thread records, and any may read.</summary>
/// <param name="isMissed">Whether a member with these tags would get calls that no current member can take.</param>
internal sealed class MemberHistory(Func<IReadOnlyDictionary<string, string>, bool> isMissed)
{
    private const int MaxFormerRoles = 64;

    private readonly ConcurrentDictionary<NodeIdentity, DateTimeOffset> _drainChanges = new();
    private readonly ConcurrentDictionary<string, Loss> _formerRoles = new(StringComparer.Ordinal);

    /// <summary>When a member was last drained or resumed; null if this member hasn't seen that.</summary>
    public DateTimeOffset? FindDrainChange(NodeIdentity member) => _drainChanges.TryGetValue(member, out var time) ? time : null;

    /// <summary>The roles that have lost a member since a time.</summary>
    public List<string> FindFormerRoles(DateTimeOffset since) =>
        [.. _formerRoles.Where(r => r.Value.Time >= since).Select(static r => r.Key).Order(StringComparer.Ordinal)];

    /// <summary>The former roles whose calls no other member can take.</summary>
    public List<string> FindMissedRoles(DateTimeOffset since) =>
        FindFormerRoles(since).FindAll(role => _formerRoles.TryGetValue(role, out var loss) && isMissed(loss.Tags));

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
                AddFormerRole(role, tags.PreviousTags, change.Timestamp);
            }
        }
        else if (change is MemberEvent { Member: var gone } and (NodeLeft or NodeFailed))
        {
            _drainChanges.TryRemove(gone.Identity, out _);
            if (MemberConditions.RoleOf(gone.Tags) is { } role)
            {
                AddFormerRole(role, gone.Tags, change.Timestamp);
            }
        }
    }

    private void AddFormerRole(string role, IReadOnlyDictionary<string, string> tags, DateTimeOffset time)
    {
        // Callers may want only some members of the role, and those needn't be the last to go.
        var earlier = _formerRoles.GetValueOrDefault(role)?.Tags;
        _formerRoles[role] = new Loss(time, earlier is not null && isMissed(earlier) ? earlier : tags);
        if (_formerRoles.Count > MaxFormerRoles)
        {
            _formerRoles.TryRemove(_formerRoles.MinBy(static r => r.Value.Time).Key, out _);
        }
    }

    private sealed record Loss(DateTimeOffset Time, IReadOnlyDictionary<string, string> Tags);
}
