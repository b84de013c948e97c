using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Configuration;

/// <summary>The host's singletons, which are the only services that belong to no caller. It refuses all others. Thread-safe.</summary>
internal sealed class SharedServices(RpcNetRegistration registration, IServiceProvider root) : IKeyedServiceProvider
{
    private readonly ConcurrentDictionary<(Type Type, object? Key), ServiceDescriptor?> _found = new();

    /// <summary>Whether one object of a class can serve all callers: it's a singleton, or its constructor takes only singletons.</summary>
    public bool CanShare([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] Type type)
    {
        var entry = Find(type, key: null);
        if (entry is not null && (entry.Lifetime != ServiceLifetime.Transient || entry.ImplementationType != type))
        {
            return entry.Lifetime == ServiceLifetime.Singleton;
        }

        return type.GetConstructors().SelectMany(static constructor => constructor.GetParameters())
            .All(parameter => IsShared(parameter.ParameterType, parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key));
    }

    public object? GetService(Type serviceType) => root.GetService(Check(serviceType, key: null));

    public object? GetKeyedService(Type serviceType, object? serviceKey) => root.GetKeyedService(Check(serviceType, serviceKey), serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        root.GetRequiredKeyedService(Check(serviceType, serviceKey), serviceKey);

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private Type Check(Type type, object? key) => IsShared(type, key) ? type : throw new ObjectDisposedException(
        type.Name,
        "The scope that the client was injected in has ended, so only the service collection's singletons are left. "
        + "Await the call before the scope ends, or take the client from a new scope.");

    private bool IsShared(Type type, object? key)
    {
        if (Find(type, key) is { } entry)
        {
            return entry.Lifetime == ServiceLifetime.Singleton;
        }

        if (DefinitionOf(type) == typeof(IEnumerable<>))
        {
            return FindAll(type.GenericTypeArguments[0], key).All(static item => item.Lifetime == ServiceLifetime.Singleton);
        }

        // Another container than Microsoft's can have services that the list lacks.
        return type == typeof(IServiceScopeFactory) || root.GetService<IServiceProviderIsService>()?.IsService(type) == false;
    }

    private ServiceDescriptor? Find(Type type, object? key) => _found.GetOrAdd(
        (type, key),
        _ => FindAll(type, key).OrderBy(entry => entry.ServiceType == type).LastOrDefault()
            ?? (key is null ? null : FindAll(type, KeyedService.AnyKey).LastOrDefault()));

    private IEnumerable<ServiceDescriptor> FindAll(Type type, object? key) => registration.Services
        .Where(entry => (entry.ServiceType == type || entry.ServiceType == DefinitionOf(type)) && Equals(entry.ServiceKey, key));
}
