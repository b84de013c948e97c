using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Clients;

/// <summary>Tells a channel which request a call comes from, and which services know its user.</summary>
internal sealed class CallerSources(AmbientWork ambient, ScopedDependencies dependencies) : ICallerSources
{
    public object? FindRequest() => ambient.Current;

    public IServiceProvider Watch(IServiceProvider services, Action<Type, CallerSource> onNeeded) =>
        new WatchedServices(services, dependencies, onNeeded);

    private sealed class WatchedServices(IServiceProvider services, ScopedDependencies dependencies, Action<Type, CallerSource> onNeeded)
        : IKeyedServiceProvider
    {
        public object? GetService(Type serviceType) => Resolve(serviceType, key: null, () => services.GetService(serviceType));

        public object? GetKeyedService(Type serviceType, object? serviceKey) =>
            Resolve(serviceType, serviceKey, () => services.GetKeyedService(serviceType, serviceKey));

        public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
            Resolve(serviceType, serviceKey, () => services.GetRequiredKeyedService(serviceType, serviceKey))!;

        private object? Resolve(Type type, object? key, Func<object?> resolve)
        {
            var made = dependencies.HasHiddenClass(type, key) ? resolve() : null;
            if (dependencies.ReadsScope(type, key, made?.GetType()))
            {
                onNeeded(type, CallerSource.Scope);
            }

            if (dependencies.ReadsRequest(made?.GetType() ?? type, key))
            {
                onNeeded(type, CallerSource.Request);
            }

            return made ?? resolve();
        }
    }
}
