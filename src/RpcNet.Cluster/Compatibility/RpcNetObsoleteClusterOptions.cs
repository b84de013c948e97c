using System.ComponentModel;
using System.Net;
using RpcNet.Cluster;
using RpcNet.Resolvers;

/// <summary>Options that a cluster had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteClusterOptions
{
    extension(ClusterOptions options)
    {
        /// <summary>Forwards to Quorum and StaticQuorum.</summary>
        [Obsolete("Use Quorum and StaticQuorum."), EditorBrowsable(EditorBrowsableState.Never)]
        public PartitionOptions Partition
        {
            get => new() { Owner = options };
            set => (options.Quorum, options.StaticQuorum) = (value.Quorum, value.StaticQuorum);
        }

        /// <summary>Forwards to Balancing.</summary>
        [Obsolete("Use Balancing."), EditorBrowsable(EditorBrowsableState.Never)]
        public WorkerRegistryOptions Workers
        {
            get => new() { Owner = options };
            set => (options.Balancing, options.WorkerFilter) = (value.Owner.Balancing, value.Owner.WorkerFilter);
        }

        /// <summary>Forwards to the tag 'capacity'.</summary>
        [Obsolete("Use the tag 'capacity'."), EditorBrowsable(EditorBrowsableState.Never)]
        public WorkerLoadOptions Load { get => new() { Owner = options }; set => options.SetCapacity(value.Capacity); }

        /// <summary>The most members that this node accepts.</summary>
        [Obsolete("Use Profile."), EditorBrowsable(EditorBrowsableState.Never)]
        public int MaxMembers { get => options.CreateProtocolSettings().MaxMembers; set => options.MemberLimit = value; }

        /// <summary>The most bytes of a member's tags.</summary>
        [Obsolete("Use Profile."), EditorBrowsable(EditorBrowsableState.Never)]
        public int MaxTagBytes { get => options.CreateProtocolSettings().MaxTagBytes; set => options.TagBytesLimit = value; }

        /// <summary>The most bytes of a gossip message.</summary>
        [Obsolete("Use Profile."), EditorBrowsable(EditorBrowsableState.Never)]
        public int MaxMessageBytes { get => options.CreateProtocolSettings().MaxMessageBytes; set => options.MessageBytesLimit = value; }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public ClusterConnectionOptions Connections { get => new(); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public PhiOptions Phi { get => new(); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public QuarantineOptions Quarantine { get => new(); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public WorkerChannelPoolOptions Pool { get => new(); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan ProbeInterval { get => TimeSpan.FromMilliseconds(500); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan ProbeTimeout { get => TimeSpan.FromMilliseconds(200); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int IndirectProbes { get => 3; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan GossipInterval { get => TimeSpan.FromMilliseconds(200); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int GossipFanout { get => 3; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int SuspicionMultiplier { get => 4; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int RetransmitMultiplier { get => 4; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int MaxLocalHealth { get => 8; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan PushPullInterval { get => TimeSpan.FromSeconds(15); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan ReconnectInterval { get => TimeSpan.FromSeconds(5); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan SeedRetryInterval { get => TimeSpan.FromSeconds(5); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int MaxDeadMembers { get => 4096; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan LeaveTimeout { get => TimeSpan.FromSeconds(3); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan PauseThreshold { get => TimeSpan.FromMilliseconds(500); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int EventBufferSize { get => 1024; set { } }

        /// <summary>Parses "host:port". Returns null if the text has another form.</summary>
        [Obsolete("Use HostPort.TryParse."), EditorBrowsable(EditorBrowsableState.Never)]
        public static EndPoint? ParseEndPoint(string? text) => HostPort.TryParse(text, out var endPoint, allowPortZero: true) ? endPoint : null;
    }
}
