using System.Net;
using System.Net.Security;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Hosting.Transports;

/// <summary>Creates the transport's options from the settings.</summary>
internal static class ConnectionSettings
{
    /// <summary>Unidirectional streams beside the lanes: control, large responses, gossip messages.</summary>
    private const int OtherStreams = 257;

    /// <summary>
    /// The idle timeout of connections between members. They need none to find a failed member, because gossip does that. A shorter one would only make
    /// idle members send more.
    /// </summary>
    private static readonly TimeSpan s_memberIdleTimeout = TimeSpan.FromSeconds(20);

    public static TransportListenerOptions Listener(
        TransportListenerOptions defaults, RpcLimits limits, RpcNetTransportOptions transport, MemoryBudget memory) => new()
    {
        EndPoint = defaults.EndPoint,
        Tls = defaults.Tls,
        ApplicationProtocols = defaults.ApplicationProtocols,
        DefaultStreamErrorCode = defaults.DefaultStreamErrorCode,
        DefaultCloseErrorCode = defaults.DefaultCloseErrorCode,

        // The smaller value of both sides counts, so that callers have theirs.
        IdleTimeout = transport.IdleTimeout > s_memberIdleTimeout ? transport.IdleTimeout : s_memberIdleTimeout,
        KeepAliveInterval = transport.KeepAliveInterval,
        MaxInboundBidirectionalStreams = Math.Min(limits.CallsPerConnection, ushort.MaxValue),
        MaxInboundUnidirectionalStreams = limits.Lanes + OtherStreams,
        StreamReceiveWindow = transport.StreamReceiveWindow,
        ConnectionReceiveWindow = transport.ConnectionReceiveWindow,
        Memory = memory,
    };

    public static TransportConnectOptions Member(
        EndPoint peer, SslApplicationProtocol protocol, RpcNetOptions options, IRpcCertificates certificates, MemoryBudget memory) => new()
    {
        EndPoint = peer,
        ApplicationProtocols = [protocol],
        Tls = new TlsClientOptions
        {
            TargetHost = certificates.ClusterTargetHost,
            SelectIdentity = () => certificates.ClusterIdentity,
            ValidateServer = certificates.ValidateMember,
        },
        IdleTimeout = s_memberIdleTimeout,
        KeepAliveInterval = 0.4 * s_memberIdleTimeout,
        StreamReceiveWindow = options.Transport.StreamReceiveWindow,
        ConnectionReceiveWindow = options.Transport.ConnectionReceiveWindow,
        Memory = memory,
        MaxInboundBidirectionalStreams = options.Server.ToLimits().CallsPerConnection,
        MaxInboundUnidirectionalStreams = OtherStreams,
    };

    /// <param name="certificates">The certificates and their validation.</param>
    /// <param name="server">The server's name; null for the process's own.</param>
    /// <param name="ofAgent">Returns the certificate of an agent's server.</param>
    public static TlsServerOptions ServerTls(IRpcCertificates certificates, string? server, Func<TlsIdentity?>? ofAgent = null)
    {
        var validate = server is null ? certificates.ValidateClient : certificates.GetClientValidator(server);
        return new TlsServerOptions
        {
            SelectIdentity = name => ofAgent?.Invoke()
                ?? Select(name, n => server is null ? certificates.GetServerIdentity(n) : certificates.GetServerIdentity(n, server)),
            ClientCertificates = validate is null ? ClientCertificateMode.None : ClientCertificateMode.Requested,
            ValidateClient = validate,
        };
    }

    /// <summary>An internationalized name can be configured in either of its forms.</summary>
    private static TlsIdentity? Select(string? name, Func<string?, TlsIdentity?> find)
    {
        var identity = find(name);
        return name is not null && ServerNames.ToUnicode(name) is var unicode && unicode != name && identity == find(null) ? find(unicode) : identity;
    }
}
