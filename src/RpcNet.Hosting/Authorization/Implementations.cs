using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Finds the application's classes that implement a contract, including those that only a factory or a method creates.</summary>
internal static class Implementations
{
    private static readonly ConcurrentDictionary<Type, Type[]> InAssemblies = new();

    public static List<Type> Find(Type contract, IServiceCollection services) =>
        [.. InAssemblies.GetOrAdd(contract, Scan).Union(Registered(services).Where(t => Implements(t, contract)))];

    /// <summary>Returns the classes that registrations name.</summary>
    public static IEnumerable<Type> Registered(IServiceCollection services) => services.Select(static d => d.IsKeyedService
        ? d.KeyedImplementationType ?? d.KeyedImplementationInstance?.GetType()
        : d.ImplementationType ?? d.ImplementationInstance?.GetType()).OfType<Type>();

    /// <summary>Whether the code of a class can name another class, which isn't so if that is private to a third one.</summary>
    public static bool CanName(Type? type, Type other) =>
        !other.IsNestedPrivate || (type is not null && (type == other.DeclaringType || CanName(type.DeclaringType, other)));

    private static bool Implements(Type type, Type contract) => !type.IsAbstract && type.IsAssignableTo(contract)
        && !Array.Exists(type.GetInterfaces(), static i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IRpcClient<>));

    private static Type[] Scan(Type contract)
    {
        var own = contract.Assembly.GetName().Name;
        var found = new List<Type>();
        var loaded = AppDomain.CurrentDomain.GetAssemblies().Where(static a => !a.IsDynamic && IsOfApplication(a.GetName()));
        var pending = new Stack<Assembly>(loaded.Append(contract.Assembly));
        for (var seen = new HashSet<Assembly>(); pending.TryPop(out var assembly);)
        {
            // Native code can't list an assembly's references, but has all assemblies loaded.
            var references = RuntimeFeature.IsDynamicCodeSupported ? assembly.GetReferencedAssemblies() : null;
            var knowsContract = assembly == contract.Assembly || references?.Any(r => r.Name == own) != false;
            if (knowsContract && seen.Add(assembly))
            {
                found.AddRange(GetTypes(assembly).Where(t => Implements(t, contract)));

                // An assembly that only a factory uses isn't loaded yet.
                references?.Where(IsOfApplication).Select(Load).OfType<Assembly>().ToList().ForEach(pending.Push);
            }
        }

        return [.. found];
    }

    private static bool IsOfApplication(AssemblyName name) => name.Name?.Split('.')[0] is not ("System" or "Microsoft");

    private static Assembly? Load(AssemblyName name)
    {
        try
        {
            return Assembly.Load(name);
        }
        catch (Exception e) when (e is IOException or BadImageFormatException)
        {
            return null;
        }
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
