using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Client;

namespace RpcNet.Hosting.Clients;

/// <summary>Creates the client of a contract for the container.</summary>
/// <param name="Contract">The contract.</param>
/// <param name="Name">The client's name.</param>
/// <param name="Key">Its key in the container; null for none.</param>
/// <param name="Create">Creates a client with an invoker and options.</param>
internal sealed record ClientFactory(Type Contract, string Name, string? Key, Func<RpcInvoker, RpcCallOptions?, object> Create)
    : IClientFactory
{
    /// <summary>
    /// Registers a client that gets a filter, a token or forwarding as transient, so that it learns the scope of each consumer. Other
    /// clients stay singletons, because a decorator gets the lifetime of what it decorates.
    /// </summary>
    public static void PassScope(IRpcClientBuilder builder, Action<RpcClientOptions> configure)
    {
        // Code that fails may need what exists only once the host is built. It runs again then.
        var options = TryConfigure(configure);
        if (options is { NeedsScope: false })
        {
            return;
        }

        var services = builder.Services;
        if (options is not { ForwardsContext: false })
        {
            HubScopes.Add(services);
        }

        for (var i = 0; i < services.Count; i++)
        {
            var entry = services[i];
            var target = entry.IsKeyedService ? entry.KeyedImplementationFactory?.Target : entry.ImplementationFactory?.Target;
            if (target is IClientFactory client && client.Name.Equals(builder.Name, StringComparison.OrdinalIgnoreCase)
                && MayBeTransient(entry.ServiceType))
            {
                services[i] = entry.IsKeyedService
                    ? new(entry.ServiceType, entry.ServiceKey, entry.KeyedImplementationFactory!, ServiceLifetime.Transient)
                    : new(entry.ServiceType, entry.ImplementationFactory!, ServiceLifetime.Transient);
            }
        }
    }

    /// <summary>Whether an earlier ConfigureAll has turned on forwarding.</summary>
    public static bool AllForward(IServiceCollection services) => services.Where(static d => !d.IsKeyedService)
        .Select(static d => d.ImplementationInstance).OfType<ConfigureNamedOptions<RpcClientOptions>>().ToList()
        .Exists(static setup => setup is { Name: null, Action: { } configure } && TryConfigure(configure) is { ForwardsContext: true });

    public ServiceDescriptor Describe(IServiceCollection services)
    {
        var lifetime = AllForward(services) && MayBeTransient(Contract) ? ServiceLifetime.Transient : ServiceLifetime.Singleton;
        return Key is null ? new(Contract, Resolve, lifetime) : new(Contract, Key, Resolve, lifetime);
    }

    /// <summary>The end of each scope would call a contract's DisposeAsync on the server.</summary>
    private static bool MayBeTransient(Type service) => !service.IsAssignableTo(typeof(IAsyncDisposable));

    private static RpcClientOptions? TryConfigure(Action<RpcClientOptions> configure)
    {
        try
        {
            var options = new RpcClientOptions();
            configure(options);
            return options;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private object Resolve(IServiceProvider scope) => Resolve(scope, Key);

    private object Resolve(IServiceProvider scope, object? key) => scope.GetRequiredService<ClientChannels>().GetClient(this, scope);
}
