using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet;
using RpcNet.Grpc.Gateway;
using RpcNet.Hosting;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Lets gRPC clients in any language, and browsers, reach gRPC services that RpcNet serves.</summary>
public static class RpcNetGrpcGatewayExtensions
{
    /// <summary>Forwards gRPC and gRPC-Web calls to a target's gRPC services, and answers health checks for them.</summary>
    /// <remarks>
    /// C# contracts and RpcNet's own services can't be reached. Servers authorize each caller by its own token, not by the gateway's
    /// certificate.
    /// <para>
    /// The application's own gRPC services take precedence over the gateway. Limits, compression providers and interceptors from
    /// <c>AddGrpc</c> also apply to the gateway. The first gateway answers health checks and reflection (v1 and v1alpha) for all gateways.
    /// Outside Development, reflection needs <see cref="WithGrpcReflection"/>.
    /// </para>
    /// <para>
    /// When the memory budget is full, a large request gets Unavailable, and other calls get ResourceExhausted. Calls that still run after
    /// <c>RpcNet:Server:DrainTimeout</c> fail with Unavailable.
    /// </para>
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="target">The target, such as <c>"cluster:role=greeter"</c> (see <see cref="RpcClientOptions.Target"/>).</param>
    /// <param name="services">The services to expose, such as "greet.Greeter". Without any: all that no other gateway of the application names.</param>
    /// <returns>A builder for conventions such as RequireAuthorization and RequireCors.</returns>
    /// <exception cref="ArgumentException">The target is malformed, or a service belongs to RpcNet.</exception>
    /// <exception cref="InvalidOperationException">RpcNet wasn't added to the services, or another gateway exposes the same services.</exception>
    public static IEndpointConventionBuilder MapRpcGrpcGateway(this IEndpointRouteBuilder endpoints, string target, params string[] services) =>
        endpoints.MapRpcGrpcGateway(target, static _ => { }, services);

    /// <summary>Maps a gateway whose calls to the target have their own options.</summary>
    /// <remarks>See <see cref="MapRpcGrpcGateway(IEndpointRouteBuilder, string, string[])"/> for its behavior and exceptions.</remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="target">The target, such as <c>"cluster:role=greeter"</c>.</param>
    /// <param name="configure">Sets the options of the calls to the target, such as their retries.</param>
    /// <param name="services">The services to expose. Without any: all that no other gateway of the application names.</param>
    public static IEndpointConventionBuilder MapRpcGrpcGateway(
        this IEndpointRouteBuilder endpoints, string target, Action<RpcClientOptions> configure, params string[] services)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(configure);
        ArgumentNullException.ThrowIfNull(services);
        if (Array.Find(services, static s => string.IsNullOrEmpty(s) || s.Contains('/', StringComparison.Ordinal) || GatewayRoute.IsOfRpcNet(s)) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' can't be exposed. Name a gRPC service of the application, such as \"greet.Greeter\".", nameof(services));
        }

        var provider = endpoints.ServiceProvider;
        var factory = provider.GetService<IRpcChannelFactory>()
            ?? throw new InvalidOperationException("MapRpcGrpcGateway needs RpcNet. Call builder.Services.AddRpcClients(), or AddRpcNet().AddCluster() for a target \"cluster:\".");
        var sockets = provider.GetRequiredService<IOptions<SocketTransportOptions>>().Value;
        sockets.MaxReadBufferSize = ReadAhead.Limit(sockets.MaxReadBufferSize);
        return GatewayEndpoints.Of(provider).Map(endpoints, factory.Create(target, configure), services);
    }

    /// <summary>Lets gRPC's reflection describe a gateway's services outside Development too, to every caller that the gateway admits.</summary>
    /// <param name="gateway">The builder that MapRpcGrpcGateway returned.</param>
    /// <returns>The builder.</returns>
    public static IEndpointConventionBuilder WithGrpcReflection(this IEndpointConventionBuilder gateway) =>
        gateway.WithMetadata(GatewayRoute.ReflectionMark);
}
