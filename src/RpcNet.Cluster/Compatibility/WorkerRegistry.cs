using System.ComponentModel;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Client;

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
        : this(
            membership, channels?.Subchannels, options?.Owner.Balancing, loggerFactory, timeProvider, seed, options?.Filter ?? WorkerTags)
    {
        Transport = channels?.Transport;
        Options = options!;
    }

    /// <summary>Creates a registry of the workers that a director reports. The director filters them and reports their load.</summary>
    internal WorkerRegistry(
        RpcTarget director, WorkerRegistryOptions options, WorkerChannelPool channels,
        ILoggerFactory? loggers, TimeProvider? time, int? seed)
        : this(membership: null, channels.Subchannels, options.Owner.Balancing, loggers, time, seed, filter: "", director.Name)
    {
        Transport = channels.Transport;
        Options = options;
        MaxWatches = 0;
        _started = true;
        Endpoints.Follow(director.Resolver!, channels.Subchannels.IsConnected);
    }

    /// <summary>The registry's options.</summary>
    [Obsolete("Use the RpcBalancingOptions that you passed."), EditorBrowsable(EditorBrowsableState.Never)]
    public WorkerRegistryOptions Options
    {
        get => field ??= new() { Owner = new ClusterOptions { Balancing = Endpoints.Options, WorkerFilter = _filter?.ToString() } };
        private init;
    }
}
