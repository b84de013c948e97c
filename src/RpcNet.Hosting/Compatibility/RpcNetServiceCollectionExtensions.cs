using System.ComponentModel;
using System.Runtime.CompilerServices;
using RpcNet.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

public static partial class RpcNetServiceCollectionExtensions
{
    /// <summary>Adds a client that is injected with <c>[FromKeyedServices("name")]</c>.</summary>
    /// <returns>The services.</returns>
    [Obsolete("Use AddRpcClient<T>(target, name).Configure(…)."), EditorBrowsable(EditorBrowsableState.Never), OverloadResolutionPriority(-1)]
    public static IServiceCollection AddRpcClient<TService>(this IServiceCollection services, string name, Action<RpcClientOptions>? configure)
        where TService : class => services.AddRpcClient<TService>(target: null, name).Configure(configure ?? (static _ => { })).Services;
}
