using System.Net.Sockets;
using System.Security.Authentication;

namespace RpcNet.Transports;

/// <summary>Explains why a WebSocket didn't open.</summary>
/// <param name="status">The web server's HTTP status; 0 if it sent none.</param>
internal sealed class UpgradeFailure(Uri url, int status, Exception cause)
{
    public bool HasStatus => status != 0;

    /// <summary>Whether the request had headers from the application.</summary>
    public bool HasHeaders { get; init; }

    public bool MayNeedHttp2 => status == 400 || cause is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded };

    /// <summary>Its inner exception is only a socket's error, because .NET's other messages can have the proxy's password.</summary>
    public TransportException ToException() => cause switch
    {
        HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError, StatusCode: { } refusal } => Create(
            TransportError.ConnectionRefused,
            $"the HTTP proxy refused the tunnel with status {(int)refusal}. Check its rules, and the user and password in its URL"),
        HttpRequestException { InnerException: AuthenticationException tls } => Create(
            TransportError.AuthenticationFailed,
            $"TLS with the web server failed: {tls.Message.TrimEnd('.')}. For wss://, the system must trust the web server's certificate"),
        HttpRequestException { HttpRequestError: HttpRequestError.NameResolutionError } =>
            Create(TransportError.HostNotFound, cause.Message),
        _ when !HasStatus => Create(TransportError.ConnectionRefused, cause.GetBaseException().Message),
        _ => Create(TransportError.ConnectionRefused, $"the web server answered with status {status}. {Advice}"),
    };

    private string Advice => status switch
    {
        101 => "The WebSocket there isn't RpcNet's, or a proxy has dropped the header Sec-WebSocket-Protocol",
        >= 300 and < 400 => "RpcNet doesn't follow redirects. Use the final URL, which may start with wss://",
        401 or 403 when HasHeaders => "It didn't accept the headers that the ConfigureUpgrade callback set",
        401 or 403 => "The route must allow anonymous HTTP requests, because callers authenticate inside the WebSocket. "
            + "If an ingress needs a header, set it with ConfigureUpgrade",
        404 => "Use the path that the server passes to MapRpcNetWebSocket",
        429 or >= 500 => "The application may be down, stopping or overloaded",
        _ => "It didn't open a WebSocket. Check the URL, and that every proxy passes on the headers Upgrade and Connection",
    };

    /// <returns>Null if connections to the URL are direct.</returns>
    public static Uri? FindProxy(Uri url) => HttpClient.DefaultProxy.IsBypassed(url) ? null : HttpClient.DefaultProxy.GetProxy(url);

    /// <summary>Creates an error that names the proxy, if there is one.</summary>
    public static TransportException Create(Uri url, TransportError error, string reason, SocketException? cause = null, int status = 0)
    {
        var proxy = FindProxy(url);
        var way = proxy is null ? "" : $" (through the proxy {proxy.Host}:{proxy.Port})";
        return new(error, $"{RpcText.ToPrintable(reason).TrimEnd('.')}{way}.", innerException: cause) { HttpStatus = status };
    }

    private TransportException Create(TransportError error, string reason) =>
        Create(url, error, reason, cause.GetBaseException() as SocketException, status);
}
