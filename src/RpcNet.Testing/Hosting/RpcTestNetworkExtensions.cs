using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Testing.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Tests a host that something else builds, such as WebApplicationFactory.</summary>
public static class RpcTestNetworkExtensions
{
    /// <summary>
    /// Puts the host on an in-memory network of its own. It needs no port, certificate, seed, target or quorum, in any environment.
    /// </summary>
    /// <remarks>
    /// Whatever its target, a client calls the stand-in for its contract. Without one, it calls the host's own service.
    /// You can call this method again to add stand-ins, which take precedence over earlier ones. RpcNet uses real time, and
    /// the application keeps its own TimeProvider. A store in memory replaces the application's lease store. To use another
    /// store, register it after this call.
    /// </remarks>
    /// <example>
    /// <code>web.ConfigureServices(services => services.AddRpcTestNetwork(rpc => rpc.AddService&lt;IStock&gt;(fake)));</code>
    /// </example>
    /// <param name="services">The host's services.</param>
    /// <param name="standIns">Adds the services that the host calls. They run in another host, which has its own container.</param>
    /// <returns>The services.</returns>
    public static IServiceCollection AddRpcTestNetwork(this IServiceCollection services, Action<IRpcNetBuilder>? standIns = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        TestNetwork.Add(services, standIns);
        return services;
    }

    /// <summary>Returns a channel to a host that has called <see cref="AddRpcTestNetwork"/>. The host disposes the channel.</summary>
    /// <param name="services">The services of the started host, such as WebApplicationFactory.Services.</param>
    /// <param name="server">The name of a server that AddRpcNet("name") has added; null for the process's own.</param>
    /// <exception cref="InvalidOperationException">The host isn't on a test network, or that server doesn't listen.</exception>
    public static RpcChannel GetRpcTestChannel(this IServiceProvider services, string? server = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var network = services.GetService<TestNetwork>()
            ?? throw new InvalidOperationException("The host isn't on a test network. Call services.AddRpcTestNetwork() first.");
        return network.GetChannel(server);
    }
}
