using System.ComponentModel;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster;

public sealed partial class WorkerRegistry
{
    /// <summary>Creates a registry with the options and connections of 0.1.</summary>
    [Obsolete("Pass a transport, RpcChannelOptions and RpcBalancingOptions."), EditorBrowsable(EditorBrowsableState.Never), OverloadResolutionPriority(-1)]
    public WorkerRegistry(
        IClusterMembership membership,
        WorkerRegistryOptions? options = null,
        WorkerChannelPool? channels = null,
        ILoggerFactory? loggerFactory = null,
        TimeProvider? timeProvider = null,
        int? seed = null)
        : this(membership, channels?.Subchannels, options?.Owner.Balancing, loggerFactory, timeProvider, seed, options?.Filter ?? WorkerTags) =>
        Transport = channels?.Transport;
}
