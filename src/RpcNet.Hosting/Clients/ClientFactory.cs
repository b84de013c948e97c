using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Clients;

/// <summary>Creates the client of a contract for the container.</summary>
/// <param name="Contract">The contract.</param>
/// <param name="Name">The client's name.</param>
/// <param name="Key">Its key in the container; null for none.</param>
/// <param name="Create">Creates a client with an invoker.</param>
internal sealed record ClientFactory(Type Contract, string Name, string? Key, Func<RpcInvoker, object> Create)
{
    /// <summary>
    /// Registers a client that gets a filter, a token or forwarding as transient, so that it learns the scope of each consumer. Other
    /// clients stay singletons, because a decorator gets the lifetime of what it decorates.
    /// </summary>
    public static void PassScope(IRpcClientBuilder builder, Action<RpcClientOptions> configure)
    {
        // Code that fails may need what exists only once the host is built. It runs again then.
        if (TryConfigure(configure) is { NeedsScope: false })
        {
            return;
        }

        var services = builder.Services;
        for (var i = 0; i < services.Count; i++)
        {
            var entry = services[i];
            var target = entry.IsKeyedService ? entry.KeyedImplementationFactory?.Target : entry.ImplementationFactory?.Target;
            if (target is ClientFactory client && client.Name.Equals(builder.Name, StringComparison.OrdinalIgnoreCase))
            {
                services[i] = client.Describe(ServiceLifetime.Transient);
            }
        }
    }

    /// <summary>Describes the client for the container. It's transient if an earlier ConfigureAll has turned on forwarding.</summary>
    public ServiceDescriptor Describe(IServiceCollection services)
    {
        var forwards = services.Where(static d => !d.IsKeyedService)
            .Select(static d => d.ImplementationInstance).OfType<ConfigureNamedOptions<RpcClientOptions>>().ToList()
            .Exists(static setup => setup is { Name: null, Action: { } configure } && TryConfigure(configure) is { ForwardsContext: true });
        return Describe(forwards ? ServiceLifetime.Transient : ServiceLifetime.Singleton);
    }

    private ServiceDescriptor Describe(ServiceLifetime lifetime)
    {
        // The end of each scope would call the contract's DisposeAsync on the server.
        lifetime = Contract.IsAssignableTo(typeof(IAsyncDisposable)) ? ServiceLifetime.Singleton : lifetime;
        return Key is null ? new(Contract, Resolve, lifetime) : new(Contract, Key, Resolve, lifetime);
    }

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
