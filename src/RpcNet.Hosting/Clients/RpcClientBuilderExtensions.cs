using System.Diagnostics.CodeAnalysis;
using RpcNet;
using RpcNet.Hosting;
using RpcNet.Hosting.Clients;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds options, filters and serializers to clients.</summary>
public static class RpcClientBuilderExtensions
{
    /// <summary>Sets options. Runs after the configuration has been read.</summary>
    /// <returns>The builder.</returns>
    public static IRpcClientBuilder Configure(this IRpcClientBuilder builder, Action<RpcClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        builder.Services.Configure(builder.Name, configure);
        ClientFactory.PassScope(builder, configure);
        return builder;
    }

    /// <summary>
    /// Runs a filter around this client's calls, inside the filters added before. Dependency injection creates the filter.
    /// </summary>
    /// <remarks>
    /// The filter runs once for each call. Retries happen inside it.
    /// The filter is created once if it's a singleton, or its constructor takes only singletons. Otherwise each injected client gets
    /// its own from its scope. A client without a scope creates one for each call, in a new scope.
    /// </remarks>
    /// <returns>The builder.</returns>
    public static IRpcClientBuilder AddFilter<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TFilter>(
        this IRpcClientBuilder builder)
        where TFilter : class, IRpcFilter =>
        builder.Configure(static options => options.AddFilter<TFilter>());

    /// <summary>Runs a filter around this client's calls, inside the filters added before.</summary>
    /// <remarks>The filter runs once for each call. Retries happen inside it.</remarks>
    /// <returns>The builder.</returns>
    public static IRpcClientBuilder AddFilter(this IRpcClientBuilder builder, IRpcFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return builder.Configure(options => options.AddFilter(filter));
    }

    /// <summary>Sends a bearer token with each call that has no "authorization" metadata of its own.</summary>
    /// <remarks>
    /// The token is added after all filters. Retries send the same token. If a server rejects it after a wait or a retry, the delegate
    /// is asked again, unless the caller's scope or request has ended and no server can check that the user is the same.
    /// </remarks>
    /// <param name="builder">The builder.</param>
    /// <param name="getToken">
    /// Returns the token, without "Bearer". It's called for each call, so it should keep the token until shortly before it expires. The services are
    /// those of the scope that the client was injected in. Without one, and for questions to a director, they have a new scope.
    /// </param>
    /// <returns>The builder.</returns>
    public static IRpcClientBuilder AddBearerToken(
        this IRpcClientBuilder builder, Func<IServiceProvider, CancellationToken, ValueTask<string>> getToken)
    {
        ArgumentNullException.ThrowIfNull(getToken);
        return builder.Configure(options => options.AddBearerToken(getToken));
    }

    /// <inheritdoc cref="RpcClientOptions.ForwardMetadata"/>
    public static IRpcClientBuilder ForwardMetadata(this IRpcClientBuilder builder, params string[] keys) =>
        builder.Forward(options => options.ForwardMetadata(keys));

    /// <inheritdoc cref="RpcClientOptions.ForwardUser"/>
    public static IRpcClientBuilder ForwardUser(this IRpcClientBuilder builder, params string[] claimTypes) =>
        builder.Forward(options => options.ForwardUser(claimTypes));

    /// <summary>Uses another serializer instead of MessagePack.</summary>
    /// <returns>The builder.</returns>
    public static IRpcClientBuilder UseSerializer(this IRpcClientBuilder builder, IRpcSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        return builder.Configure(options => options.UseSerializer(serializer));
    }

    private static IRpcClientBuilder Forward(this IRpcClientBuilder builder, Action<RpcClientOptions> forward)
    {
        // A wrong argument should fail here, and not when the host starts.
        forward(new RpcClientOptions());
        WebRequests.AddAccessor(builder.Configure(forward).Services);
        return builder;
    }
}
