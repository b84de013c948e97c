using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RpcNet.Grpc.Server;

/// <summary>Finds the endpoint that MapGrpcService has made for a method.</summary>
internal static class KestrelEndpoints
{
    /// <summary>Returns the endpoint's metadata, and whether the host has started, so that no endpoint is still to come.</summary>
    public static (IEnumerable<object> Metadata, bool IsFinal) Find(RpcMethod method, IServiceProvider services)
    {
        var hasStarted = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested;
        return (FindEndpoint($"/{method.FullName}", services)?.Metadata ?? Enumerable.Empty<object>(), hasStarted);
    }

    public static Endpoint? FindEndpoint(string path, IServiceProvider services) =>
        services.GetService<EndpointDataSource>()?.Endpoints
            .FirstOrDefault(e => e.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.FullName == path);
}
