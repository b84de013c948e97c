using System.Net.Security;

namespace RpcNet;

/// <summary>Constants of the wire protocol rpcnet/1 (design/wire-protocol.md).</summary>
internal static class RpcProtocol
{
    /// <summary>The application protocol (ALPN) of calls.</summary>
    public static SslApplicationProtocol Alpn { get; } = new("rpcnet/1");
}
