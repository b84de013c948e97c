using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Grpc.Calls;
using RpcNet.Hosting.Authorization;

namespace RpcNet.Grpc.Gateway;

/// <summary>One MapRpcGrpcGateway.</summary>
/// <param name="Catalog">What its target serves.</param>
/// <param name="Forwarder">Calls its target.</param>
/// <param name="Services">The services that it names; empty for all that no other one names.</param>
internal sealed record GatewayRoute(TargetCatalog Catalog, Forwarder Forwarder, string[] Services)
{
    /// <summary>The metadata of its endpoint, with the application's conventions.</summary>
    public IList<object> Metadata { get; set; } = [];

    /// <summary>Whether the application lets reflection describe its services in every environment.</summary>
    public bool HasReflection => Metadata.Contains(ReflectionMark);

    /// <summary>The metadata that WithGrpcReflection adds.</summary>
    public static object ReflectionMark { get; } = new();

    public static bool IsOfRpcNet(string service) => service.StartsWith("rpcnet.", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the endpoint would admit a request that has come through another gateway's endpoint.</summary>
    public async Task<bool> AdmitsAsync(HttpContext http)
    {
        if (!CallHeaders.IsAllowed(http.Request.Host, Metadata))
        {
            return false;
        }

        if (Metadata.OfType<IAllowAnonymous>().Any() || await FindPolicyAsync(http).ConfigureAwait(false) is not { } policy)
        {
            return true;
        }

        var evaluator = http.RequestServices.GetRequiredService<IPolicyEvaluator>();
        var authentication = await evaluator.AuthenticateAsync(policy, http).ConfigureAwait(false);
        return (await evaluator.AuthorizeAsync(policy, authentication, http, http).ConfigureAwait(false)).Succeeded;
    }

    public async Task<AuthorizationPolicy?> FindPolicyAsync(HttpContext http) =>
        http.RequestServices.GetService<IAuthorizationPolicyProvider>() is { } policies
            ? await MethodRules.CombineAsync(policies, Metadata).ConfigureAwait(false)
            : null;
}

/// <summary>The gateways of an application. They're added before it starts.</summary>
internal sealed class GatewayRoutes
{
    private readonly List<GatewayRoute> _routes = [];

    public IReadOnlyList<GatewayRoute> All => _routes;

    /// <exception cref="InvalidOperationException">Another gateway has the same services.</exception>
    public void Add(GatewayRoute route) => _routes.Add(
        _routes.Exists(other => other.Services.Intersect(route.Services).Any() || (other.Services.Length == 0 && route.Services.Length == 0))
            ? throw new InvalidOperationException(
                "Two gateways expose the same services. Name each one's services, as in MapRpcGrpcGateway(\"cluster:role=greeter\", \"greet.Greeter\").")
            : route);

    /// <summary>Returns the gateway that exposes a service; null for none.</summary>
    public GatewayRoute? Find(string service) => GatewayRoute.IsOfRpcNet(service)
        ? null
        : _routes.Find(r => r.Services.Contains(service)) ?? _routes.Find(static r => r.Services.Length == 0);

    /// <summary>Returns the gateways whose services a request may see. The first one's endpoint has admitted it already.</summary>
    public async Task<List<GatewayRoute>> FindVisibleAsync(HttpContext http)
    {
        var admitted = http.User;
        List<GatewayRoute> visible = [_routes[0]];
        foreach (var route in _routes.Skip(1))
        {
            // A policy with schemes replaces the request's user, who must not count at another gateway.
            http.User = await FindDefaultUserAsync(http).ConfigureAwait(false);
            if (await route.AdmitsAsync(http).ConfigureAwait(false))
            {
                visible.Add(route);
            }

            http.User = admitted;
        }

        return visible;
    }

    /// <summary>Returns the user that the request had before the first gateway's policy applied.</summary>
    private async Task<ClaimsPrincipal> FindDefaultUserAsync(HttpContext http)
    {
        if (await _routes[0].FindPolicyAsync(http).ConfigureAwait(false) is not { AuthenticationSchemes.Count: > 0 })
        {
            return http.User;
        }

        var schemes = http.RequestServices.GetRequiredService<IAuthenticationSchemeProvider>();
        var scheme = await schemes.GetDefaultAuthenticateSchemeAsync().ConfigureAwait(false);
        var result = scheme is null ? null : await http.AuthenticateAsync(scheme.Name).ConfigureAwait(false);
        return result?.Principal ?? new ClaimsPrincipal(new ClaimsIdentity());
    }
}
