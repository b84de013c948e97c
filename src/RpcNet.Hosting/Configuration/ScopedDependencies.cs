using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Hosting.Configuration;

/// <summary>Follows constructors as the container does, to find scoped services. It can't see what a factory asks for.</summary>
/// <param name="distrustsFactories">
/// Whether it looks for services that may know a scope's user. A transient service from a factory then counts, and settings don't.
/// </param>
[UnconditionalSuppressMessage("Trimming", "IL2055", Justification = "The container needs the same classes and constructors.")]
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "The container needs the same classes and constructors.")]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The container needs the same classes and constructors.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The container needs the same classes and constructors.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The container needs the same classes and constructors.")]
internal sealed class ScopedDependencies(IServiceCollection services, bool distrustsFactories = false)
{
    /// <summary>Constructors can form a cycle, which the container reports.</summary>
    private const int MaxDepth = 8;

    /// <summary>Whether a class is scoped, or the container would put a scoped service into it.</summary>
    public bool AreNeededBy(Type type, object? key = null) =>
        NeedsScope(Find(type, key) ?? ServiceDescriptor.Transient(type, type), type, depth: 0);

    /// <summary>Whether a service, or one in a list of services, may lose its state with its scope. Settings don't.</summary>
    /// <param name="made">The class of the object that the service's factory has made; null if it isn't known.</param>
    public bool ReadsScope(Type type, object? key, Type? made) =>
        made is not null && Find(type, key) is { } entry ? NeedsScope(entry, made, depth: 0) : NeedsScope(type, key, depth: 0);

    /// <summary>Whether it's a transient service whose class shows only in the object.</summary>
    public bool HasHiddenClass(Type type, object? key) =>
        type.IsAbstract && Find(type, key) is { Lifetime: ServiceLifetime.Transient } entry && ClassOf(entry, type) is null;

    /// <summary>Whether a service or class gives the current request or call, or its constructor takes such a service.</summary>
    public bool ReadsRequest(Type type, object? key = null, int depth = 0)
    {
        if (type == typeof(IRpcContextAccessor) || type.FullName == "Microsoft.AspNetCore.Http.IHttpContextAccessor")
        {
            return true;
        }

        var entry = Find(type, key);
        if (depth >= MaxDepth || (entry is null && depth > 0))
        {
            return false;
        }

        var constructors = ((entry is null ? null : ClassOf(entry, type)) ?? type).GetConstructors();
        return constructors.SelectMany(static c => c.GetParameters()).Any(p => ReadsRequest(p.ParameterType, key: null, depth + 1));
    }

    private static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    private static Type? ClassOf(ServiceDescriptor entry, Type service)
    {
        var type = entry.IsKeyedService ? entry.KeyedImplementationType : entry.ImplementationType;
        try
        {
            return type is { IsGenericTypeDefinition: true } ? type.MakeGenericType(service.GenericTypeArguments) : type;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            // The container leaves out a class whose constraints don't fit.
            return null;
        }
    }

    /// <summary>Whether it's a typed HttpClient that can learn its user only from the services in its constructor.</summary>
    private bool IsPlainHttpClient(Type type)
    {
        var parameters = type.GetConstructors().SelectMany(static c => c.GetParameters()).Select(static p => p.ParameterType).ToList();
        var isTyped = parameters.Contains(typeof(HttpClient)) && parameters.All(p => Find(p, key: null) is not null);
        var handlers = services.Where(static d => d.ServiceType.IsAssignableTo(typeof(DelegatingHandler)));
        return (isTyped || type == typeof(HttpClient)) && !handlers.Any(d => ReadsRequest(d.ServiceType, d.ServiceKey));
    }

    private bool NeedsScope(ServiceDescriptor entry, Type service, int depth)
    {
        if (entry.Lifetime != ServiceLifetime.Transient || depth > MaxDepth)
        {
            return entry.Lifetime == ServiceLifetime.Scoped;
        }

        var type = ClassOf(entry, service) ?? (distrustsFactories && IsPlainHttpClient(service) ? service : null);
        if (type is null)
        {
            return distrustsFactories;
        }

        return type.GetConstructors().SelectMany(static c => c.GetParameters()).Any(p => NeedsScope(p, entry.ServiceKey, depth + 1));
    }

    private bool NeedsScope(ParameterInfo parameter, object? ownerKey, int depth)
    {
        var keyed = parameter.GetCustomAttribute<FromKeyedServicesAttribute>();
        var key = keyed?.LookupMode == ServiceKeyLookupMode.InheritKey ? ownerKey : keyed?.Key;
        return NeedsScope(parameter.ParameterType, key, depth);
    }

    private bool NeedsScope(Type type, object? key, int depth)
    {
        if (distrustsFactories && DefinitionOf(type) == typeof(IOptionsSnapshot<>))
        {
            return false;
        }

        if (Find(type, key) is { } entry)
        {
            return NeedsScope(entry, type, depth);
        }

        return DefinitionOf(type) == typeof(IEnumerable<>) && type.GenericTypeArguments is [var item]
            && FindAll(item, key).Any(found => NeedsScope(found, item, depth));
    }

    private ServiceDescriptor? Find(Type type, object? key) =>
        FindAll(type, key).OrderBy(d => d.ServiceType == type).LastOrDefault()
        ?? (key is null ? null : FindAll(type, KeyedService.AnyKey).LastOrDefault());

    private IEnumerable<ServiceDescriptor> FindAll(Type type, object? key) =>
        services.Where(d => (d.ServiceType == type || d.ServiceType == DefinitionOf(type)) && Equals(d.ServiceKey, key));
}
