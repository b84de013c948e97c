using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Authorization;

/// <summary>The application's classes that implement a contract, including those that only a factory or a method creates.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = ContractMethods.Kept)]
internal static class Implementations
{
    private static readonly ConcurrentDictionary<Type, Type[]> InAssemblies = new();

    public static IEnumerable<Type> Find(Type contract, IServiceCollection services)
    {
        // The cache would keep a plugin loaded, and would lack the classes of its next version.
        var hasPlugins = Array.Exists(AppDomain.CurrentDomain.GetAssemblies(), static a => a.IsCollectible && !a.IsDynamic);
        var scanned = hasPlugins ? Scan(contract) : InAssemblies.GetOrAdd(contract, Scan);
        return scanned.Union(Registered(services).Where(type => Implements(type, contract)));
    }

    /// <summary>Returns the classes that registrations name.</summary>
    private static IEnumerable<Type> Registered(IServiceCollection services) => services.Select(static d => d.IsKeyedService
        ? d.KeyedImplementationType ?? d.KeyedImplementationInstance?.GetType()
        : d.ImplementationType ?? d.ImplementationInstance?.GetType()).OfType<Type>();

    private static bool Implements(Type type, Type contract) =>
        !type.IsAbstract && type.IsAssignableTo(contract) && !ContractMethods.IsClient(type);

    private static Type[] Scan(Type contract)
    {
        var own = contract.Assembly.GetName().Name;
        var found = new List<Type>();
        var pending = new Stack<Assembly>(ApplicationAssemblies.Loaded.Append(contract.Assembly));
        for (var seen = new HashSet<Assembly>(); pending.TryPop(out var assembly);)
        {
            var references = ApplicationAssemblies.FindReferences(assembly);
            var knowsContract = assembly == contract.Assembly || references?.Any(r => r.Name == own) != false;
            if (knowsContract && seen.Add(assembly))
            {
                found.AddRange(GetTypes(assembly).Where(t => Implements(t, contract)));

                // An assembly that only a factory uses isn't loaded yet.
                ApplicationAssemblies.LoadReferences(assembly).ForEach(pending.Push);
            }
        }

        return [.. found];
    }

    private static IEnumerable<Type> GetTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }
}
