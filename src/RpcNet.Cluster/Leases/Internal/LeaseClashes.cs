using RpcNet.Cluster.Membership;

namespace RpcNet.Cluster.Leases;

/// <summary>Finds out that a member waits for a lease that another job or another cluster holds.</summary>
/// <remarks>One call at a time.</remarks>
internal sealed class LeaseClashes(SingletonJob job, ClusterNode node, TimeProvider time)
{
    private LeaseRecord _last;
    private long _holderSince;
    private bool _wasMember;
    private bool _hasLasted;

    /// <param name="record">What the store has.</param>
    /// <returns>What is wrong, and what to do about it; null if nothing is.</returns>
    public string? Find(LeaseRecord record)
    {
        if (record.Holder != _last.Holder)
        {
            _holderSince = time.GetTimestamp();
            _wasMember = false;
            _hasLasted = false;
        }

        // A holder that has crashed doesn't renew, and one that has just started may not have joined yet.
        _hasLasted |= record != _last && time.GetElapsedTime(_holderSince) >= node.MeetingTime;
        _last = record;
        if (record.Holder is null)
        {
            return null;
        }

        var holder = LeaseHolder.Parse(record.Holder);
        _wasMember = _wasMember || node.Members.Concat(node.FailedMembers).Any(m => m.Id.Value == holder.NodeId && MayRunJob(m));
        var isOtherClass = holder.Class is not null && job.Class is not null && holder.Class != job.Class;
        if (isOtherClass || (holder.Name ?? job.Name) != job.Name)
        {
            return $"{job.Class ?? job.Name} doesn't run, because {holder.Class ?? holder.Name} on {holder.NodeId} has the same lease; "
                + "give each job its own Name";
        }

        var stranger = (holder.Cluster ?? node.ClusterName) != node.ClusterName ? $"is a member of the cluster '{holder.Cluster}'"
            : _hasLasted && !_wasMember ? "isn't a member of this cluster"
            : null;
        return stranger is null || !job.ReportsStrangers ? null
            : $"the cluster '{node.ClusterName}' doesn't run the job, because its holder {holder.NodeId} {stranger}; "
                + $"give each cluster its own {ClusterOptions.SectionName}:LeasePrefix, or set the job's IsSharedByClusters";
    }

    /// <summary>An id isn't enough, because two clusters can have the same ids.</summary>
    private bool MayRunJob(ClusterMember member) => !member.IsLocal
        && (SingletonTag.Lists(member, job.Name) || member.State == MemberState.Failed || job.IsDraining(member)
            || !SingletonTag.Fits(member, job.Name, node.Settings.MaxTagBytes));
}
