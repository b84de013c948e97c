using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Finds the method of a class that implements the method of an interface.</summary>
/// <remarks>
/// Native AOT fills its interface maps by the addresses of the code, and methods with the same code can share an address. There the
/// map only decides between methods of the same name.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ContractMethods.Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = ContractMethods.Kept)]
internal static class InterfaceTargets
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Returns null if the runtime can't tell.</summary>
    public static MethodInfo? Find(Type type, MethodInfo declared)
    {
        try
        {
            var map = type.GetInterfaceMap(declared.DeclaringType!);
            var mapped = map.TargetMethods.ElementAtOrDefault(Array.IndexOf(map.InterfaceMethods, declared));
            return RuntimeFeature.IsDynamicCodeSupported ? mapped : FindByName(type, declared, mapped);
        }
        catch (Exception e) when (e is InvalidCastException or NullReferenceException)
        {
            // Native AOT fails so if the interface has a static or sealed method, or if generic code shares its address.
            return FindByName(type, declared, mapped: null);
        }
        catch (Exception e) when (e is NotSupportedException or ArgumentException)
        {
            return null;
        }
    }

    private static MethodInfo? FindByName(Type type, MethodInfo declared, MethodInfo? mapped)
    {
        var named = GetMethods(type).Where(m => Matches(m, declared)).DistinctBy(static m => m.GetBaseDefinition()).ToList();
        return named switch
        {
            [] => mapped is { DeclaringType.IsInterface: true } && Matches(mapped, declared) ? mapped : null,
            [var only] => only,
            _ => named.Find(m => m.GetBaseDefinition().Equals(mapped?.GetBaseDefinition())),
        };
    }

    private static IEnumerable<MethodInfo> GetMethods(Type? type) =>
        type is null ? [] : type.GetMethods(Own).Concat(GetMethods(type.BaseType));

    private static bool Matches(MethodInfo method, MethodInfo declared) => method.IsVirtual && method.Name.Split('.')[^1] == declared.Name
        && GetParameters(method).SequenceEqual(GetParameters(declared));

    private static IEnumerable<Type> GetParameters(MethodInfo method) => method.GetParameters().Select(static p => p.ParameterType);
}
