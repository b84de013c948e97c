using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Configuration;

/// <summary>The application's code behind a method. Its attributes say who may call the method.</summary>
internal abstract record ServedCode;

/// <summary>A method without a contract.</summary>
internal sealed record ServedDelegate(Delegate Handler) : ServedCode;

/// <summary>The implementation of a contract.</summary>
/// <param name="Contract">The interface, or the generated base class of a gRPC service.</param>
/// <param name="Declared">The type that the container is asked for, or that of the instance.</param>
/// <param name="FindDescriptor">Returns how the object is made, once the host is built; null if the service collection doesn't say.</param>
internal sealed record ServedObject(Type Contract, Type Declared, Func<ServiceDescriptor?> FindDescriptor) : ServedCode
{
    /// <summary>The class that AddService names behind <see cref="Declared"/>; null if it names no decorator.</summary>
    public Type? Decorated { get; init; }

    /// <summary>Returns the metadata of a method's endpoints in the host's web server, and whether that has started, so that they're final.</summary>
    public Func<RpcMethod, IServiceProvider, (IEnumerable<object> Metadata, bool IsFinal)>? FindEndpoints { get; init; }

    /// <summary>The types whose attributes count, the outermost first. The last one does the work.</summary>
    /// <remarks>Read it after the host is built.</remarks>
    public Type[] Classes => field ??= [.. new[] { Declared, FindRegisteredClass(), Decorated }.OfType<Type>().Distinct()];

    /// <summary>Returns the class that the registration names; null for a factory.</summary>
    public Type? FindRegisteredClass()
    {
        var descriptor = FindDescriptor();
        return descriptor?.ImplementationType ?? descriptor?.ImplementationInstance?.GetType();
    }
}
