using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>
/// What must hold some time after the last fault, on each side of the network: its nodes list exactly each other, and they have the quorum if
/// they are a majority.
/// </summary>
internal static class Recovery
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    /// <summary>Runs the simulation until nothing is wrong.</summary>
    /// <returns>The seconds that it took, or infinity after 10 minutes.</returns>
    public static double Measure(ClusterSimulation simulation, Func<ClusterSimulation, string?> findFault)
    {
        for (var time = TimeSpan.Zero; time < TimeSpan.FromMinutes(10); time += Step)
        {
            if (findFault(simulation) is null)
            {
                return time.TotalSeconds;
            }

            simulation.Run(Step);
        }

        return double.PositiveInfinity;
    }

    /// <summary>Describes what hasn't recovered, or returns null.</summary>
    public static string? FindFault(ClusterSimulation simulation) => FindWrongList(simulation) ?? FindMissingQuorum(simulation);

    /// <summary>Describes a node that doesn't list exactly the processes on its side, or returns null.</summary>
    public static string? FindWrongList(ClusterSimulation simulation)
    {
        foreach (var side in FindSides(simulation))
        {
            var processes = side.Select(static n => n.Machine.Local.Identity).ToHashSet();
            if (side.Find(n => n.ViewSize != side.Count || !n.Machine.Table.LiveRecords().All(r => processes.Contains(r.Identity))) is { } node)
            {
                return $"{node} lists {node.ViewSize} members, which aren't the {side.Count} on its side";
            }
        }

        return null;
    }

    /// <summary>Describes a node of a connected majority that hasn't the quorum, or returns null.</summary>
    public static string? FindMissingQuorum(ClusterSimulation simulation)
    {
        foreach (var side in FindSides(simulation))
        {
            // What one node of a side knows, all of them can know.
            var present = side.Count(n => n.Machine.IsAccepted && FindVote(side, n) == VoteState.Active);
            var absent = simulation.Nodes.Except(side).Count(n =>
                FindVote(side, n) != VoteState.Retired && side.Exists(observer => Knows(observer, n)) && !side.Exists(observer => HasDropped(observer, n)));
            if ((present > absent || (absent == 0 && side.Count > 1)) && side.Find(static n => !n.HasQuorum) is { } node)
            {
                return $"{node} has no quorum, although {present} members that count are on its side and {absent} aren't";
            }
        }

        return null;
    }

    /// <summary>Describes a node that counts other members than the rest of its side, and so would exchange rows without end, or returns null.</summary>
    public static string? FindDisagreement(ClusterSimulation simulation) =>
        FindSides(simulation)
            .SelectMany(static side => side.Where(n => n.Machine.VoteHash != side[0].Machine.VoteHash))
            .Select(static n => $"{n} counts other members")
            .FirstOrDefault();

    private static VoteState FindVote(List<SimulatedNode> side, SimulatedNode member) =>
        side.Select(n => n.Machine.VoteOf(member.Id)).MaxBy(static vote => vote.Number).State;

    private static bool HasDropped(SimulatedNode observer, SimulatedNode member) =>
        observer.Machine.Table.TryGet(member.Id, out var entry) && entry.State == MemberState.Left && entry.Generation == member.Machine.Local.Generation;

    private static bool Knows(SimulatedNode observer, SimulatedNode member) =>
        observer.Machine.Table.TryGet(member.Id, out var entry) && entry.State != MemberState.Left;

    /// <summary>Groups the nodes that can reach each other. A node that has started without a seed, and that nobody looks for, is alone.</summary>
    private static IEnumerable<List<SimulatedNode>> FindSides(ClusterSimulation simulation)
    {
        var rest = simulation.Nodes.Where(static n => n.IsRunning).ToList();
        while (rest.Count > 0)
        {
            List<SimulatedNode> side = [rest[0]];
            rest.RemoveAt(0);
            for (var i = 0; i < side.Count; i++)
            {
                var node = side[i];
                side.AddRange(rest.FindAll(IsConnected));
                rest.RemoveAll(IsConnected);

                bool IsConnected(SimulatedNode other) => other.Group == node.Group && (Knows(node, other) || Knows(other, node));
            }

            yield return side;
        }
    }
}
