using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RpcNet.Grpc.Calls;
using RpcNet.Grpc.Client;
using RpcNet.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets generated gRPC clients call with RpcNet.</summary>
public static class RpcNetGrpcClientExtensions
{
    /// <summary>Adds a generated gRPC client as a transient service. Its objects share one channel.</summary>
    /// <typeparam name="TClient">The client class.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="target">
    /// The target, such as <c>"cluster:role=greeter"</c> (see <see cref="RpcClientOptions.Target"/>). Null uses the setting
    /// <c>RpcNet:Clients:&lt;name&gt;:Target</c>.
    /// </param>
    /// <param name="name">
    /// The client's key in <c>RpcNet:Clients</c>. Null uses the name of the class. A client with a name is injected with
    /// <c>[FromKeyedServices("name")]</c>.
    /// </param>
    /// <returns>A builder for options, filters, interceptors and credentials.</returns>
    /// <exception cref="ArgumentException">The target is malformed.</exception>
    /// <exception cref="InvalidOperationException">The class has no constructor that takes a CallInvoker.</exception>
    public static IRpcClientBuilder AddRpcGrpcClient<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TClient>(
        this IServiceCollection services, string? target = null, string? name = null)
        where TClient : class
    {
        var create = ActivatorUtilities.CreateFactory<TClient>([typeof(CallInvoker)]);
        var builder = RpcNetServiceCollectionExtensions.RegisterClient(services, typeof(TClient), target, name);
        var setup = GrpcClientSetup.GetOrAdd(builder);
        if (name is null)
        {
            services.TryAddTransient(provider => create(provider, [setup.CreateInvoker(provider, typeof(TClient))]));
        }
        else
        {
            services.TryAddKeyedTransient(name, (provider, _) => create(provider, [setup.CreateInvoker(provider, typeof(TClient))]));
        }

        return builder;
    }

    /// <summary>Runs an interceptor around the calls of a gRPC client, inside those added before. Dependency injection creates it.</summary>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder isn't one of AddRpcGrpcClient.</exception>
    public static IRpcClientBuilder AddInterceptor<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TInterceptor>(
        this IRpcClientBuilder builder)
        where TInterceptor : Interceptor => builder.AddInterceptor(ActivatorUtilities.GetServiceOrCreateInstance<TInterceptor>);

    /// <summary>Runs an interceptor around the calls of a gRPC client, inside those added before.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="create">Called for each client object, with the services that it's created from.</param>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder isn't one of AddRpcGrpcClient.</exception>
    public static IRpcClientBuilder AddInterceptor(this IRpcClientBuilder builder, Func<IServiceProvider, Interceptor> create)
    {
        ArgumentNullException.ThrowIfNull(create);
        GrpcClientSetup.Of(builder, nameof(AddInterceptor)).Interceptors.Add(create);
        return builder;
    }

    /// <summary>Adds headers such as a token to each call of a gRPC client.</summary>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder isn't one of AddRpcGrpcClient.</exception>
    public static IRpcClientBuilder AddCallCredentials(this IRpcClientBuilder builder, Func<AuthInterceptorContext, Metadata, Task> authenticate)
    {
        ArgumentNullException.ThrowIfNull(authenticate);
        return builder.AddCallCredentials((context, metadata, _) => authenticate(context, metadata));
    }

    /// <summary>Adds headers such as a token to each call of a gRPC client. The delegate gets the services that the client is created from.</summary>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">The builder isn't one of AddRpcGrpcClient.</exception>
    public static IRpcClientBuilder AddCallCredentials(
        this IRpcClientBuilder builder, Func<AuthInterceptorContext, Metadata, IServiceProvider, Task> authenticate)
    {
        ArgumentNullException.ThrowIfNull(authenticate);
        GrpcClientSetup.Of(builder, nameof(AddCallCredentials)).Credentials.Add(authenticate);
        return builder.Configure(options => options.Credentials.Add(async (metadata, scope, cancellationToken) =>
        {
            var headers = new Metadata();
            var context = new AuthInterceptorContext($"https://{options.Target}/rpcnet.Director", "Watch", cancellationToken);
            await authenticate(context, headers, scope).ConfigureAwait(false);
            metadata.AddAll(headers);
        }));
    }
}
