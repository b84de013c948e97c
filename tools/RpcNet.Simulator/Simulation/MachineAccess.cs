using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>What only simulations and tests read or set in a node's state machine.</summary>
internal static class MachineAccess
{
    extension(SwimMachine machine)
    {
        /// <summary>Updates that are still to be sent.</summary>
        public int PendingUpdates => machine.Modules.Dissemination.PendingCount;

        public int PendingTimers => machine.Modules.Node.Timers.Count;

        public int SuspicionCount => machine.Modules.Suspicions.Count;

        /// <summary>Whether the local node is one of those that can make a quorum.</summary>
        public bool IsAccepted => machine.Modules.Node.IsAccepted;

        /// <summary>Equal on nodes that agree on which failed members count.</summary>
        public uint VoteHash => machine.Modules.VoteExchange.Hash;

        public bool IsPartitioned => machine.Modules.Partitions.IsPartitioned;

        /// <summary>Whether this process lost its id to another one and is silent.</summary>
        public bool IsConflicted => machine.Modules.Node.IsConflicted;

        /// <summary>Whether a member counts for the quorum.</summary>
        public Vote VoteOf(NodeId id) => machine.Modules.Votes[id];

        /// <summary>Starts from a view that is known beforehand, without events. Before <see cref="SwimMachine.Start"/>.</summary>
        public void Preload(CommonView view, TimeSpan now)
        {
            machine.Modules.Node.Members.StartFrom(view, machine.Modules.Node.Id, now);
            machine.Modules.Node.IsAccepted = true;
        }

        /// <summary>Makes the local node count for the quorum from the start. Before <see cref="SwimMachine.Start"/>.</summary>
        public void StartAccepted()
        {
            machine.Modules.Node.IsAccepted = true;
            machine.Modules.Node.Renew(machine.Modules.Node.Record.Incarnation, machine.Modules.Node.Record.Tags, RecordFlags.None);
        }
    }

    extension(SimulationEventKind)
    {
        /// <summary>The observer gained or lost the quorum. See <see cref="ClusterSimulation.RecordsQuorum"/>.</summary>
        public static SimulationEventKind QuorumChanged => (SimulationEventKind)SwimEventKind.QuorumChanged;
    }
}
