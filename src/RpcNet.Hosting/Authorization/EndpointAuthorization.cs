using Microsoft.AspNetCore.Authorization;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Applies what RequireAuthorization demands at the web server's endpoint of the same method, so that RpcNet isn't a way around it. It adds to
/// the method's rule. The web server builds its endpoints after RpcNet has started, so the first call reads them.
/// </summary>
internal sealed class EndpointAuthorization(
    ServedObject served, MethodAuthorization method, Func<MethodRules> rules, IServiceProvider services)
{
    /// <summary>The rules of the method and the endpoint together; null until the endpoints are final.</summary>
    private volatile MethodRule? _rule;

    public ValueTask AuthorizeAsync(RpcCallContext context) => _rule is { } rule ? method.AuthorizeAsync(context, rule) : ReadAndAuthorizeAsync(context);

    private async ValueTask ReadAndAuthorizeAsync(RpcCallContext context)
    {
        var (metadata, isFinal) = served.FindEndpoints!(method.Method, services);
        var own = MethodAttributes.Read(served.Contract, method.Method, served.Declared);
        var attributes = metadata
            .Where(m => m is IAllowAnonymous || (m is IAuthorizeData or IAuthorizationRequirementData or AuthorizationPolicy && !own.Exists(a => a.Attribute.Equals(m))))
            .Select(m => new PlacedAttribute(served.Declared, m))
            .ToList();
        var rule = method.Rule;
        if (!attributes.Exists(static a => a.Opens) && await rules().ReadAttributesAsync(attributes).ConfigureAwait(false) is { } added)
        {
            // A caller must meet both rules, so the schemes of either rule include all that can succeed.
            rule = rule.And(added with { Source = $"RequireAuthorization on the endpoint of {served.Declared.Name}" }) with
            {
                Schemes = rule.Schemes.Count > 0 ? rule.Schemes : added.Schemes,
            };
        }

        if (isFinal)
        {
            _rule = rule;
        }

        await method.AuthorizeAsync(context, rule).ConfigureAwait(false);
    }
}
