using System.ComponentModel;
using RpcNet.Hosting;

/// <summary>Options that servers and transports had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteServerOptions
{
    extension(RpcNetNamedServerOptions options)
    {
        /// <summary>Forwards to Address.</summary>
        [Obsolete("Use Address."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetListenOptions Listen { get => options.UseListener(); set => options.UseListener().Address = value.Address; }

        /// <summary>How this server serves its calls.</summary>
        [Obsolete("Use RpcNetOptions.Server."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetServerOptions Server { get => options.UseOwnServer(); set => options.OwnServer = value; }

        /// <summary>This server's certificate, its TrustedCaPath and its Names.</summary>
        [Obsolete("Use Certificate."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetCertificateOptions Certificates { get => options.OwnCertificates; set => options.OwnCertificates = value; }
    }

    extension(RpcNetListenOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int Backlog { get => 512; set { } }
    }

    extension(RpcNetServerOptions options)
    {
        /// <summary>Forwards to MaxMessageBytes and MaxMetadataBytes.</summary>
        [Obsolete("Use MaxMessageBytes and MaxMetadataBytes."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetLimitsOptions Limits
        {
            get => new() { Owner = options };
            set => (options.MaxMessageBytes, options.MaxMetadataBytes, options.MaxCallsPerConnection) = (value.MessageBytes, value.MetadataBytes, value.CallsPerConnection);
        }
    }

    extension(RpcNetTransportOptions options)
    {
        /// <summary>Forwards to CongestionControl and IoThreads.</summary>
        [Obsolete("Use CongestionControl and IoThreads."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetNgtcp2Options Ngtcp2
        {
            get => new() { Owner = options };
            set
            {
                options.CongestionControl = value.CongestionControl;
                options.Retry = value.Retry;
                options.SessionTickets = value.SessionTickets;
                if (options.FixedIoThreads != value.Owner.FixedIoThreads)
                {
                    options.IoThreads = value.IoThreads;
                }
            }
        }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan KeepAliveInterval { get => TimeSpan.FromSeconds(1); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan HandshakeTimeout { get => TimeSpan.FromSeconds(10); set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public int ConnectionReceiveWindow { get => 16 << 20; set { } }

        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public string? StatelessResetKeyPath { get => default; set { } }
    }
}
