using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using RpcNet.Grpc.Client;

namespace RpcNet.Grpc.Gateway;

/// <summary>Keeps the answers that <see cref="SharedAnswers"/> doesn't allow out of the web server's output cache.</summary>
internal static class GatewayCaching
{
    /// <param name="http">The request.</param>
    /// <param name="metadata">What the service gets of its headers.</param>
    public static void CheckRequest(HttpContext http, RpcMetadata metadata)
    {
        if (http.Features.Get<IOutputCacheFeature>()?.Context is { } cache)
        {
            var hasUser = http.User.Identities.Any(static i => i.IsAuthenticated);
            cache.AllowCacheStorage &= SharedAnswers.MayStore(metadata, cache.CacheVaryByRules.HeaderNames, hasUser, isPublic: false);
        }
    }

    /// <summary>A failed call has the status 200 in HTTP, so the cache would take it for a success.</summary>
    public static void CheckOutcome(HttpContext http, GrpcCall call)
    {
        if (call.Failure is not null || call.IsPrivate)
        {
            http.Features.Get<IOutputCacheFeature>()?.Context.AllowCacheStorage = false;
        }
    }
}
