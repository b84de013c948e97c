using static RpcNet.Cluster.Swim.Times;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Lets the side with the quorum stop counting lost members, and count them again when they return. Each change takes two steps. The second follows only
/// when the quorum has outlasted the first for so long that a majority knows of it. Any other majority then includes a member that knows.
/// </summary>
/// <remarks>The <see cref="SwimMachine"/> calls it once a second. Changes <see cref="Votes"/>; see design/internals/quorum.md.</remarks>
internal sealed class Retirement(
    LocalNode node, Votes votes, Acceptance acceptance, WatchedNewcomers watched, Majority majority, Quorum quorum, Interruptions interruptions)
{
    /// <summary>How long a member that hasn't been replaced is expected back.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>How many members counted when none was missing.</summary>
    private int _size = int.MaxValue;

    /// <summary>Half of it is for the news to spread, and half for a side that was cut off meanwhile to notice.</summary>
    private TimeSpan StepTime => 2 * quorum.NoticeTime;

    public void Check(TimeSpan now)
    {
        if (node.Settings.Partition.Quorum != QuorumRule.Majority || !node.IsAccepted || !quorum.IsHeld || now < interruptions.NoVerdictsBefore)
        {
            return;
        }

        var retiring = 0;
        foreach (var id in votes.Members.ToArray())
        {
            var state = node.Members.TryGet(id, out var entry) ? entry.State : MemberState.Alive;
            if (FindNextState(votes[id].State, state, HasLasted(now, votes.Since(id), StepTime)) is { } next)
            {
                Change(now, id, next);
            }

            retiring += state == MemberState.Failed && votes[id].State == VoteState.Retiring && acceptance.IsAccepted(id) ? 1 : 0;
        }

        RetireLost(now, majority.Count(now).Accepted - retiring);
    }

    private static VoteState? FindNextState(VoteState vote, MemberState member, bool isKnown) => (vote, member) switch
    {
        (VoteState.Retiring or VoteState.Retired, MemberState.Alive) => VoteState.Returning,
        (VoteState.Retiring, MemberState.Failed) when isKnown => VoteState.Retired,
        (VoteState.Returning, MemberState.Failed) => VoteState.Retiring,
        (VoteState.Returning, MemberState.Alive) when isKnown => VoteState.Active,
        _ => null,
    };

    private void RetireLost(TimeSpan now, int voters)
    {
        var lost = node.Members.Dead.Where(e => e.State == MemberState.Failed && votes[e.Id].State == VoteState.Active).OrderBy(static e => e.Id).ToList();
        var missing = lost.Count(e => acceptance.IsAccepted(e.Id));
        _size = missing == 0 ? voters : Math.Min(_size, voters);

        // No majority has seen these newcomers. A vote would make them known, and count against everybody until the second step.
        lost.RemoveAll(e => !acceptance.MayBeAccepted(e.Id) && !watched.Contains(e.Id));

        // Without its record, nothing says that a member has taken part in the votes.
        lost.RemoveAll(static e => e.Record is null);

        // All nodes go by the ids, so that they agree on who has been replaced.
        var replacements = voters - _size;
        foreach (var member in lost)
        {
            // A third or more may be one side of a partition. They go on counting, so that they can make a majority with others later.
            var isDue = !acceptance.IsAccepted(member.Id)
                || (replacements-- > 0 && HasLasted(now, member.StateSince, quorum.NoticeTime))
                || (3 * missing < voters && HasLasted(now, member.StateSince, Grace));
            if (isDue)
            {
                Change(now, member.Id, VoteState.Retiring);
            }
        }
    }

    /// <summary>Whether the quorum has been held for this long without a gap since something happened.</summary>
    private bool HasLasted(TimeSpan now, TimeSpan since, TimeSpan time) => now - Max(since, quorum.MajoritySince) >= time;

    private void Change(TimeSpan now, NodeId id, VoteState state) => votes.Merge(now, id, votes[id].ChangeTo(state));
}
