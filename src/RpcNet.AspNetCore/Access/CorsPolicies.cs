using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.AspNetCore.Access;

/// <summary>Asks the application's CORS policy about a request for which the browser hasn't asked.</summary>
internal static class CorsPolicies
{
    /// <summary>Returns whether the policy of the endpoint, or else the default one, would have let the browser send the request.</summary>
    public static async ValueTask<bool> AdmitAsync(HttpContext http)
    {
        var services = http.RequestServices;
        var policy = (http.GetEndpoint()?.Metadata.GetMetadata<ICorsMetadata>(), services.GetService<ICorsPolicyProvider>()) switch
        {
            (IDisableCorsAttribute, _) or (_, null) => null,
            (ICorsPolicyMetadata own, _) => own.Policy,
            var (metadata, provider) =>
                await provider.GetPolicyAsync(http, (metadata as IEnableCorsAttribute)?.PolicyName).ConfigureAwait(false),
        };
        return policy is not null
            && (policy.SupportsCredentials || !MayHaveCredentials(http))
            && services.GetRequiredService<ICorsService>().EvaluatePolicy(http, policy).IsOriginAllowed;
    }

    /// <summary>Whether the browser may have added credentials by itself. It never adds a bearer token.</summary>
    private static bool MayHaveCredentials(HttpContext http)
    {
        var headers = http.Request.Headers;
        var hasToken = headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase);
        var isKnown = headers.Authorization.Count > 0 || http.User.Identities.Any(static i => i.IsAuthenticated);
        return headers.Cookie.Count > 0 || http.Connection.ClientCertificate is not null || (isKnown && !hasToken);
    }
}
