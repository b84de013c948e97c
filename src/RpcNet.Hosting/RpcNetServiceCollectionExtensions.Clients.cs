using Microsoft.Extensions.DependencyInjection.Extensions;
using RpcNet;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Hosting.Clients;
using RpcNet.Hosting.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

public static partial class RpcNetServiceCollectionExtensions
{
    /// <summary>Adds a client of a contract. Services of any lifetime can use it.</summary>
    /// <remarks>
    /// Options from code override those in <c>RpcNet:Clients:&lt;name&gt;</c>. The client connects on its first call.
    /// A client with a filter, a token or forwarding is transient, unless its contract extends <c>IAsyncDisposable</c>. Other clients
    /// are singletons. To tell them apart, RpcNet also runs the delegates that set options during registration.
    /// </remarks>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="target">
    /// The target, such as <c>"orders.example:16000"</c> or <c>"cluster:role=worker"</c> (see <see cref="RpcClientOptions.Target"/>). Null
    /// uses the setting <c>RpcNet:Clients:&lt;name&gt;:Target</c>.
    /// </param>
    /// <param name="name">
    /// The client's key in <c>RpcNet:Clients</c>. Null uses the name of the interface. Needed for a second client of the same contract,
    /// which is injected with <c>[FromKeyedServices("name")]</c>.
    /// </param>
    /// <returns>A builder for options and filters.</returns>
    /// <exception cref="ArgumentException">The target is malformed.</exception>
    /// <exception cref="InvalidOperationException">The client of another type has the same name, such as another "IOrders".</exception>
    public static IRpcClientBuilder AddRpcClient<TService>(this IServiceCollection services, string? target = null, string? name = null)
        where TService : class
    {
        var builder = RegisterClient(services, typeof(TService), target, name);
        var factory = new ClientFactory(
            typeof(TService), builder.Name, name, static (invoker, options) => RpcContracts.Get<TService>().CreateClient(invoker, options));
        services.TryAddSingleton<ChannelLookup>(static p => p.GetRequiredService<ClientChannels>().GetChannel);
        services.TryAdd(factory.Describe(services));
        return builder;
    }

    /// <summary>
    /// Adds <see cref="IRpcChannelFactory"/>, for targets that aren't known until run time. AddRpcNet and AddRpcClient add it too.
    /// </summary>
    /// <returns>The services.</returns>
    public static IServiceCollection AddRpcClients(this IServiceCollection services)
    {
        AddCore(services);
        return services;
    }

    /// <summary>Adds a client of a contract, with options from code.</summary>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="configure">Sets the options. Runs after the configuration has been read.</param>
    /// <returns>A builder for options and filters.</returns>
    public static IRpcClientBuilder AddRpcClient<TService>(this IServiceCollection services, Action<RpcClientOptions> configure)
        where TService : class => services.AddRpcClient<TService>().Configure(configure);

    /// <summary>Adds the settings and the channel of a client.</summary>
    /// <exception cref="ArgumentException">The target is malformed.</exception>
    internal static IRpcClientBuilder RegisterClient(IServiceCollection services, Type type, string? target, string? name)
    {
        if (target is not null && !target.Contains(':', StringComparison.Ordinal))
        {
            throw new ArgumentException(
                $"'{target}' isn't a target: it {TargetRules.WithFix(TargetRules.Forms, target)}. "
                    + $"To name the client instead, write name: \"{target}\".",
                nameof(target));
        }

        var key = name ?? type.Name;
        var clients = AddCore(services).Clients;
        var added = new ClientRegistration(key, type) { IsNamed = name is not null, Target = target };
        clients.ForEach(added.ThrowIfClashes);
        clients.Add(added);
        if (ClientFactory.AllForward(services))
        {
            HubScopes.Add(services);
        }

        if (target is not null)
        {
            services.Configure<RpcClientOptions>(key, options => options.Target = target);
        }

        return new RpcClientBuilder(key, services);
    }
}
