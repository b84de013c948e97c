using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RpcNet.Grpc.Server;
using RpcNet.Hosting;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Serves gRPC services with RpcNet.</summary>
public static class RpcNetGrpcServiceExtensions
{
    /// <summary>Serves a class that derives from the base class that Grpc.Tools generates. It can stay mapped with MapGrpcService as well.</summary>
    /// <remarks>
    /// The class is created as grpc-dotnet does it. Its [Authorize] attributes apply, and so do the interceptors of AddGrpc and AddServiceOptions.
    /// RpcNet's filters run around the interceptors.
    /// <para>
    /// If a request is cancelled or malformed, the handler gets an <c>OperationCanceledException</c>. <c>ServerCallContext.Host</c> is the
    /// host that the caller sent to a gateway, and is empty for other calls.
    /// </para>
    /// </remarks>
    /// <typeparam name="TService">The class.</typeparam>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">TService isn't a gRPC service.</exception>
    public static IRpcNetBuilder AddGrpcService<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TService>(this IRpcNetBuilder builder)
        where TService : class
    {
        var registration = RpcNetBuilder.ServerOf(builder);
        var service = new ServiceBinder<TService>();
        builder.Services.AddGrpc();
        builder.Services.TryAddSingleton<EndpointMiddleware>();
        KeptClasses.Add(typeof(TService));
        var served = new ServedObject(
            service.BaseClass,
            typeof(TService),
            () => builder.Services.LastOrDefault(static d => !d.IsKeyedService && d.ServiceType == typeof(TService)) ?? ServiceDescriptor.Transient<TService, TService>())
        {
            FindEndpoints = KestrelEndpoints.Find,
        };
        registration.AddService((map, services) => service.AddTo(map, registration.Name, services), service.MethodNames, served);
        registration.Served.Add((_, services) => IgnoredLimits.Report<TService>(services));
        return builder;
    }
}
