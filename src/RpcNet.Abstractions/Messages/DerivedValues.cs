using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet.Messages;

/// <summary>Refuses to write an object as its base type, if that loses members and no build could have warned about it.</summary>
/// <typeparam name="T">The type that the contract declares.</typeparam>
internal static class DerivedValues<T>
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, object?> Allowed = [];

    /// <exception cref="NotSupportedException">The type has members that would be lost.</exception>
    public static void Check(Type actual)
    {
        if (actual == typeof(T) || Allowed.TryGetValue(actual, out _))
        {
            return;
        }

        // The proxies of Entity Framework and of mocking libraries are made at run time, and stand for their base class.
        for (var type = actual; type is not null && type != typeof(T); type = type.BaseType)
        {
            if (!type.Assembly.IsDynamic && !IsReported(type.Assembly) && HasState(type))
            {
                throw new NotSupportedException($"{type.Name} derives from {typeof(T).Name}, and its own members would be lost. "
                    + $"Declare the value as {type.Name}, or send a plain {typeof(T).Name}");
            }
        }

        Allowed.TryAdd(actual, null);
    }

    /// <summary>RPCNET030 covers these assemblies, and programs that suppress it rely on the base type being sent.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A reference that was trimmed makes the check stricter.")]
    private static bool IsReported(Assembly assembly) =>
        assembly == typeof(T).Assembly || MessageRegistry.AssembliesWith(typeof(T)).Any(contract => contract == assembly
            || (RuntimeFeature.IsDynamicCodeSupported
                ? assembly.GetReferencedAssemblies().Any(reference => reference.Name == contract.GetName().Name)
                : assembly == Assembly.GetEntryAssembly()));

    /// <summary>Native AOT doesn't keep the list of fields.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A field that was trimmed holds nothing.")]
    private static bool HasState(Type type) => !RuntimeFeature.IsDynamicCodeSupported || type.GetFields(Declared).Length > 0;
}
