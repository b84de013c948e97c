using System.Diagnostics.CodeAnalysis;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Grpc.Server;

/// <summary>Creates a service for a call with grpc-dotnet's activator, has it authorized, and releases it afterwards.</summary>
internal sealed class Activation<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TService>(
    IGrpcServiceActivator<TService> activator)
    where TService : class
{
    public async Task<TResult> RunAsync<TResult>(ServerCallContext context, Func<TService, Task<TResult>> use)
    {
        var call = GrpcServerCallContext.Find(context);
        var handle = activator.Create(call.Services!);
        try
        {
            GrpcServerCallContext.CallOf(call).Method.Guard?.CheckService?.Invoke(handle.Instance);
            return await use(handle.Instance).ConfigureAwait(false);
        }
        finally
        {
            await activator.ReleaseAsync(handle).ConfigureAwait(false);
        }
    }
}

/// <summary>Creates an interceptor for a call with grpc-dotnet's activator, and releases it afterwards.</summary>
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "An interceptor is a class, and classes share their generic code.")]
internal sealed class InterceptorActivation(InterceptorRegistration registration, IServiceProvider services)
{
    private readonly IGrpcInterceptorActivator _activator =
        (IGrpcInterceptorActivator)services.GetRequiredService(typeof(IGrpcInterceptorActivator<>).MakeGenericType(registration.Type));

    public async Task<TResult> RunAsync<TResult>(ServerCallContext context, Func<Interceptor, Task<TResult>> use)
    {
        var handle = _activator.Create(GrpcServerCallContext.Find(context).Services!, registration);
        try
        {
            return await use(handle.Instance).ConfigureAwait(false);
        }
        finally
        {
            await _activator.ReleaseAsync(handle).ConfigureAwait(false);
        }
    }
}
