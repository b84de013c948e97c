using System.Numerics;

namespace RpcNet.Cluster.Swim;

/// <summary>
/// Probes the members that a <see cref="ReachabilityCheck"/> has found silent. When many members are lost together, their monitors are lost too. So
/// each is probed by the reachable members before it on the ring.
/// </summary>
/// <remarks>The <see cref="SwimMachine"/> calls it after each check. Acts only on what the local node has seen itself, and has no state.</remarks>
internal sealed class SilentMembers(LocalNode node, ReachabilityCheck reachability, Probing probing, Suspicions suspicions)
{
    /// <summary>After this many missed checks, a node no longer waits for others to accuse a member.</summary>
    private const int ChecksBeforeProbingAll = 4;

    /// <summary>After this many, it no longer waits for confirmations: too few members may be left to give them.</summary>
    private const int ChecksBeforeDecidingAlone = 8;

    public void Probe(TimeSpan now)
    {
        var reachesAny = reachability.Asked.Any(m => m.IsLive && reachability.CountMissed(m.Id) == 0);
        var between = 0;
        foreach (var member in reachability.Asked.Where(static m => m.IsLive))
        {
            var missed = reachability.CountMissed(member.Id);
            if (missed == 0)
            {
                between++;
                continue;
            }

            var suspicion = suspicions.Find(member.Id);

            // A member that is still listed long after that has refuted, so only the link to it is broken.
            if (missed is >= ChecksBeforeDecidingAlone and < 2 * ChecksBeforeDecidingAlone && suspicion is not null)
            {
                suspicions.Shorten(suspicion);
            }

            // A node that hears nobody may have lost its own network for a moment.
            var isResponsible = missed >= ChecksBeforeProbingAll || (reachesAny && between < node.Settings.Phi.Monitors / 2);

            // Behind a broken link, a member stays silent although helpers reach it. It's probed less and less often.
            if (isResponsible && BitOperations.IsPow2(missed) && suspicion?.Needs(node.Id) != false)
            {
                probing.ProbeSilent(now, member);
            }
        }
    }
}
