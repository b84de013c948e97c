using System.ComponentModel;
using System.Net.Security;
using RpcNet.Server;
using RpcNet.Transports;

/// <summary>Members for early data that transports had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteTransportMembers
{
    extension(ITransport transport)
    {
        /// <summary>Always false: there is no early data.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public bool SupportsEarlyData => false;
    }

    extension(ITransportConnection connection)
    {
        /// <summary>Always complete: a connection exists only after its handshake.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public Task HandshakeCompleted => Task.CompletedTask;
    }

    extension(IConnectionHandler handler)
    {
        /// <summary>Always false: there is no early data.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public bool AcceptsEarlyData => false;
    }

    extension(TransportConnectOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public bool EarlyData { get => default; set { } }
    }

    extension(TransportListenerOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public IReadOnlyList<SslApplicationProtocol> EarlyDataProtocols { get => []; set { } }
    }
}
