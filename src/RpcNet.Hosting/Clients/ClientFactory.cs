using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Clients;

/// <summary>Creates the client of a contract for the container.</summary>
/// <param name="Contract">The contract.</param>
/// <param name="Name">The client's name.</param>
/// <param name="Key">Its key in the container; null for none.</param>
/// <param name="Create">Creates a client with an invoker.</param>
internal sealed record ClientFactory(Type Contract, string Name, string? Key, Func<RpcInvoker, object> Create)
{
    /// <summary>
    /// Registers a client that gets a filter or a token as transient, so that it learns the scope of each consumer. Other clients stay
    /// singletons, because a decorator gets the lifetime of what it decorates.
    /// </summary>
    public static void PassScope(IRpcClientBuilder builder, Action<RpcClientOptions> configure)
    {
        if (!MayAddFilter(configure))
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

    public ServiceDescriptor Describe(ServiceLifetime lifetime)
    {
        // The end of each scope would call the contract's DisposeAsync on the server.
        lifetime = Contract.IsAssignableTo(typeof(IAsyncDisposable)) ? ServiceLifetime.Singleton : lifetime;
        return Key is null ? new(Contract, Resolve, lifetime) : new(Contract, Key, Resolve, lifetime);
    }

    private static bool MayAddFilter(Action<RpcClientOptions> configure)
    {
        try
        {
            var options = new RpcClientOptions();
            configure(options);
            return options.Filters.Count > 0;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The code may need what exists only once the host is built. It runs again then.
            return true;
        }
    }

    private object Resolve(IServiceProvider scope) => Resolve(scope, Key);

    private object Resolve(IServiceProvider scope, object? key) => scope.GetRequiredService<ClientChannels>().GetClient(this, scope);
}
