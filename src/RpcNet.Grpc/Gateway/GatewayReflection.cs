using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection;
using V1 = Grpc.Reflection.V1;
using V1Alpha = Grpc.Reflection.V1Alpha;

namespace RpcNet.Grpc.Gateway;

/// <summary>gRPC's reflection in both of its versions, for the services that a caller can reach through the application's gateways.</summary>
internal static class GatewayReflection
{
    /// <summary>The services that the gateway answers itself.</summary>
    public static ServiceDescriptor[] StandardServices { get; } = [Health.Descriptor, V1.ServerReflection.Descriptor, V1Alpha.ServerReflection.Descriptor];

    public static ServerServiceDefinition[] Bind(GatewayRoutes routes, bool isDevelopment) =>
    [
        V1.ServerReflection.BindService(new Current(routes, isDevelopment)),
        V1Alpha.ServerReflection.BindService(new Alpha(routes, isDevelopment)),
    ];

    private static async Task<IEnumerable<ServiceDescriptor>> ListAsync(GatewayRoutes routes, bool isDevelopment, ServerCallContext context)
    {
        if (!isDevelopment && !routes.All.Any(static route => route.HasReflection))
        {
            const string Advice = "Reflection is off outside Development. To turn it on, add WithGrpcReflection() to the gateway.";
            throw new RpcException(new Status(StatusCode.Unimplemented, Advice));
        }

        var visible = await routes.FindVisibleAsync(context.GetHttpContext()).ConfigureAwait(false);
        List<ServiceDescriptor> services = [.. StandardServices];
        foreach (var route in visible.Where(route => isDevelopment || route.HasReflection))
        {
            var listings = await route.Catalog.ListAsync(context.CancellationToken).ConfigureAwait(false);
            services.AddRange(listings.SelectMany(static l => l.Value.Services).Where(s => ReferenceEquals(routes.Find(s.FullName), route)));
        }

        // During an upgrade, the version with more methods is probably the new one.
        return services.GroupBy(static s => s.FullName).Select(static versions => versions.MaxBy(static s => s.Methods.Count)!).OrderBy(static s => s.FullName, StringComparer.Ordinal);
    }

    private sealed class Current(GatewayRoutes routes, bool isDevelopment) : V1.ServerReflection.ServerReflectionBase
    {
        public override async Task ServerReflectionInfo(
            IAsyncStreamReader<V1.ServerReflectionRequest> requestStream, IServerStreamWriter<V1.ServerReflectionResponse> responseStream, ServerCallContext context) =>
            await new ReflectionV1ServiceImpl(await ListAsync(routes, isDevelopment, context).ConfigureAwait(false))
                .ServerReflectionInfo(requestStream, responseStream, context).ConfigureAwait(false);
    }

    private sealed class Alpha(GatewayRoutes routes, bool isDevelopment) : V1Alpha.ServerReflection.ServerReflectionBase
    {
        public override async Task ServerReflectionInfo(
            IAsyncStreamReader<V1Alpha.ServerReflectionRequest> requestStream, IServerStreamWriter<V1Alpha.ServerReflectionResponse> responseStream, ServerCallContext context) =>
            await new ReflectionServiceImpl(await ListAsync(routes, isDevelopment, context).ConfigureAwait(false))
                .ServerReflectionInfo(requestStream, responseStream, context).ConfigureAwait(false);
    }
}
