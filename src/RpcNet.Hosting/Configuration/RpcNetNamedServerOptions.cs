namespace RpcNet.Hosting;

/// <summary>
/// A further server of this process, added by <c>AddRpcNet("name")</c>. Configuration section <c>RpcNet:Servers:&lt;name&gt;</c>.
/// </summary>
/// <remarks>It has its own port and services. Everything else is as in <c>RpcNet:Server</c> and <c>RpcNet:Transport</c>.</remarks>
public sealed class RpcNetNamedServerOptions
{
    /// <summary>The address to listen on, for both UDP (QUIC) and TCP unless Transport:Engine names one engine. Each server needs its own port.</summary>
    /// <value>"host:port", such as "127.0.0.1:16001". Required.</value>
    public string Address { get; set; } = string.Empty;

    /// <summary>
    /// The certificate that this server presents, and whose <c>TrustedCaPath</c> its clients' certificates must chain to. Set it when this
    /// server has other callers than the process's own, such as administrators.
    /// </summary>
    /// <value>A name below RpcNet:Certificates:Names. Default null: the process's own certificate.</value>
    public string? Certificate { get; set; }
}
