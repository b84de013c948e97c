using System.ComponentModel;
using RpcNet.Transports.Ngtcp2;

/// <summary>Options that the engine had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteNgtcp2Members
{
    extension(Ngtcp2TransportOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public bool AcceptEarlyData { get => default; set { } }
    }
}
