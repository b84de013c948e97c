using System.Reflection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Finds the code behind a contract's methods, whose attributes say who may call them.</summary>
internal static class MethodMembers
{
    /// <summary>Returns the interface, the class and their methods, by the full name of each method on the wire.</summary>
    /// <exception cref="InvalidOperationException">A method isn't found, so its attributes are unknown.</exception>
    public static IReadOnlyDictionary<string, IReadOnlyList<MemberInfo>> Find(IRpcContract contract, Type implementation)
    {
        var found = new Dictionary<string, IReadOnlyList<MemberInfo>>(StringComparer.Ordinal);
        foreach (var type in contract.ServiceType.GetInterfaces().Prepend(contract.ServiceType))
        {
            // An interface as the implementation means that the container creates the object, whose class isn't known yet.
            var map = implementation.IsInterface ? default : implementation.GetInterfaceMap(type);
            foreach (var declared in type.GetMethods().Where(static m => m is { IsAbstract: true, IsStatic: false }))
            {
                var index = Array.IndexOf(map.InterfaceMethods ?? [], declared);
                found[$"{contract.ServiceName}/{ContractMethods.WireName(declared)}"] =
                [
                    .. new[] { contract.ServiceType, type, implementation }.Distinct(),
                    declared,
                    .. index < 0 ? [] : new[] { map.TargetMethods[index] },
                ];
            }
        }

        return contract.Methods.FirstOrDefault(m => !found.ContainsKey(m.FullName)) is { } missing
            ? throw new InvalidOperationException($"{contract.ServiceType} has no method for {missing}, so its [Authorize] attributes can't be read.")
            : found;
    }
}
