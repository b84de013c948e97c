using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.AspNetCore.Access;

/// <summary>What keeps other sites away from the page.</summary>
internal static class PageHeaders
{
    /// <summary>A header that another site can't send, because the browser would ask this server first.</summary>
    public const string Change = "X-RpcNet-Dashboard";

    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
        + "frame-ancestors 'none'; require-trusted-types-for 'script'";

    public static void Add(HttpResponse response)
    {
        var headers = response.Headers;
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers.CacheControl = "no-cache";
    }

    /// <summary>Whether the page itself asks for a change, and not another site in the same browser.</summary>
    public static bool IsFromPage(HttpRequest request)
    {
        // A proxy may have changed the Host. If the application has no CORS, the header still proves the origin.
        var trustsHeader = !request.Headers.ContainsKey(CrossSite.FetchSite)
            && request.HttpContext.RequestServices.GetService<ICorsService>() is null;
        return request.Headers[Change] == "1" && (trustsHeader || !CrossSite.IsFromAnotherOrigin(request.Headers, request.IsHttps));
    }
}
