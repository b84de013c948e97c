using System.ComponentModel;
using RpcNet.Balancing;
using RpcNet.Cluster;

/// <summary>Members that workers and their registry had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteWorkerMembers
{
    extension(Worker worker)
    {
        /// <summary>The worker's last load report; null if there's none.</summary>
        [Obsolete("Use InFlight and Capacity."), EditorBrowsable(EditorBrowsableState.Never)]
        public LoadReport? Load => worker.Report;

        /// <summary>The connections in the worker's last load report.</summary>
        [Obsolete("Use InFlight."), EditorBrowsable(EditorBrowsableState.Never)]
        public int OpenConnections => worker.Report?.Connections ?? 0;
    }

    extension(RoutingDecision decision)
    {
        /// <summary>Forwards to Endpoint.</summary>
        [Obsolete("Use Endpoint."), EditorBrowsable(EditorBrowsableState.Never)]
        public Worker? Worker => decision.Endpoint as Worker;
    }

    extension(WorkerRegistry registry)
    {
        /// <summary>Returns the members that match a tag expression.</summary>
        [Obsolete("Use Select and WorkersWithTags."), EditorBrowsable(EditorBrowsableState.Never)]
        public WorkerSelector GetSelector(string? expression) => new(registry, TagExpression.Parse(expression));

        /// <summary>Returns the members that match a tag expression.</summary>
        [Obsolete("Use Select and WorkersWithTags."), EditorBrowsable(EditorBrowsableState.Never)]
        public WorkerSelector GetSelector(TagExpression expression) => new(registry, expression);
    }
}
