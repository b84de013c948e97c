using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace RpcNet.AspNetCore.Access;

/// <summary>Recognizes requests that a proxy on this machine has passed on.</summary>
internal static class ProxySigns
{
    /// <summary>Words in the names of headers that proxies add. UseForwardedHeaders replaces X-Forwarded-For with X-Original-For.</summary>
    private static readonly HashSet<string> Words = new(StringComparer.OrdinalIgnoreCase)
    {
        "Forwarded", "Original", "Via", "IP", "Proxy", "Remote", "Host", "Scheme", "Https", "SSL",
        "Amzn", "ARR", "Azure", "CDN", "CF", "CloudFront", "Envoy", "Fastly", "Fly", "Ngrok", "Tailscale", "Varnish",
    };

    /// <summary>Returns what shows that a request came through a proxy; null if nothing does.</summary>
    public static string? Find(HttpContext context)
    {
        foreach (var (name, values) in context.Request.Headers)
        {
            if (IsSign(name, values.ToString()))
            {
                return $"the header {name}";
            }
        }

        if (context.Features.Get<IConnectionSocketFeature>()?.Socket.RemoteEndPoint is IPEndPoint peer && !peer.Address.Equals(context.Connection.RemoteIpAddress))
        {
            return "another address than its connection";
        }

        // A bare proxy_pass of nginx adds no header, but no browser uses its protocol.
        return HttpProtocol.IsHttp10(context.Request.Protocol) ? "the protocol HTTP/1.0" : null;
    }

    private static bool IsSign(string name, string value) => name.ToUpperInvariant() switch
    {
        "HOST" or "ALT-USED" => false,
        "ORIGIN" => Uri.TryCreate(value, UriKind.Absolute, out var page) && !LocalDevelopment.IsLocalName(page.Host),
        _ => name.Split('-', '_').Any(Words.Contains) || DescribesConnection(value.Split(',')[0].Trim()),
    };

    /// <summary>Proxies and UseForwardedHeaders can use any name for a header. Its value is still an address or a scheme.</summary>
    private static bool DescribesConnection(string value) =>
        value is "http" or "https"
        || value.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || ((value.AsSpan().Count('.') == 3 || value.AsSpan().Count(':') > 1) && IPEndPoint.TryParse(value, out _));
}
