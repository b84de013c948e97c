using System.Runtime.CompilerServices;
using Grpc.AspNetCore.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Grpc.Gateway;

/// <summary>Maps the gateways of an application, one endpoint for each. The first also answers health checks and reflection for all.</summary>
internal sealed class GatewayEndpoints
{
    private static readonly ConditionalWeakTable<IServiceProvider, GatewayEndpoints> OfApplications = [];

    private readonly GatewayRoutes _routes = new();
    private readonly GrpcHandlers _handlers;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly OutsideDoors _doors;

    private GatewayEndpoints(IServiceProvider services)
    {
        _time = services.GetClock();
        _logger = SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), "RpcNet.Grpc.Gateway");
        _doors = services.GetRequiredService<OutsideDoors>();
        _handlers = new GrpcHandlers(services, _routes, _time);
    }

    public static GatewayEndpoints Of(IServiceProvider services) => OfApplications.GetValue(services, static s => new GatewayEndpoints(s));

    public IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, RpcChannel channel, string[] services)
    {
        _doors.AddChannel(channel);
        var catalog = new TargetCatalog(channel, [.. services], _time, _logger);
        var route = new GatewayRoute(catalog, new Forwarder(channel, _time, _logger, _doors), [.. services]);
        _routes.Add(route);
        var pipeline = endpoints.CreateApplicationBuilder()
            .Use(CatchUpAsync)
            .Use(RefuseOtherSitesAsync)
            .Use(GatewayBody.CloseIfBrokenAsync)
            .UseGrpcWeb(new GrpcWebOptions { DefaultEnabled = true });
        pipeline.Run(http => _handlers.HandleAsync(http, (string)http.GetRouteValue("service")!, (string)http.GetRouteValue("method")!));

        // With two constraints, it comes after the application's own gRPC services, but before grpc-dotnet's answer for unknown ones.
        var constraint = new Constraint(service => ReferenceEquals(route, (GrpcHandlers.IsStandard(service) ? null : _routes.Find(service)) ?? _routes.All[0]));
        var pattern = RoutePatternFactory.Parse("/{service}/{method}", defaults: null, new RouteValueDictionary { ["service"] = constraint, ["method"] = constraint });
        var endpoint = endpoints.Map(pattern, pipeline.Build()).WithDisplayName($"gRPC gateway to {channel.Target}");
        endpoint.Finally(built => route.Metadata = built.Metadata);
        return endpoint;
    }

    private async Task CatchUpAsync(HttpContext http, RequestDelegate next)
    {
        await _doors.CatchUpAsync(http.RequestAborted).ConfigureAwait(false);
        await next(http).ConfigureAwait(false);
    }

    private static Task RefuseOtherSitesAsync(HttpContext http, RequestDelegate next)
    {
        if (CrossSite.IsSafe(http.Request.Headers, http.Request.IsHttps))
        {
            return next(http);
        }

        http.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
        return Task.CompletedTask;
    }

    /// <summary>Leaves other requests to the application. With metadata for POST, they would get 405 instead of 404.</summary>
    private sealed class Constraint(Func<string, bool> isOwn) : IRouteConstraint
    {
        public bool Match(HttpContext? httpContext, IRouter? route, string routeKey, RouteValueDictionary values, RouteDirection routeDirection) =>
            routeDirection == RouteDirection.IncomingRequest && httpContext?.Request is { } request && IsGrpc(request) && values["service"] is string service && isOwn(service);

        private static bool IsGrpc(HttpRequest request) => HttpMethods.IsOptions(request.Method)
            ? request.Headers.AccessControlRequestHeaders.ToString().Contains("grpc", StringComparison.OrdinalIgnoreCase)
            : HttpMethods.IsPost(request.Method) && request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;
    }
}
