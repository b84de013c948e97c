using System.Security.Authentication;

namespace RpcNet.Transports;

/// <summary>Explains why a WebSocket didn't open.</summary>
/// <param name="status">The web server's HTTP status; 0 if it sent none.</param>
internal sealed class UpgradeFailure(Uri url, int status, Exception cause)
{
    public bool HasStatus => status != 0;

    public bool MayNeedHttp2 => status == 400 || cause is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded };

    /// <summary>It has no inner exception, because .NET's messages can contain the proxy's password.</summary>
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
        401 or 403 => "The route must allow anonymous HTTP requests, because callers authenticate inside the WebSocket",
        404 => "Use the path that the server passes to MapRpcNetWebSocket",
        429 or >= 500 => "The application may be down, stopping or overloaded",
        _ => "It didn't open a WebSocket. Check the URL, and that every proxy passes on the headers Upgrade and Connection",
    };

    private TransportException Create(TransportError error, string reason)
    {
        var proxy = HttpClient.DefaultProxy.IsBypassed(url) ? null : HttpClient.DefaultProxy.GetProxy(url);
        var way = proxy is null ? "" : $" (through the proxy {proxy.Host}:{proxy.Port})";
        return new(error, $"{RpcText.ToPrintable(reason).TrimEnd('.')}{way}.");
    }
}
