using System.Reflection;

namespace RpcNet;

/// <summary>Relates the methods of a contract's interface to their descriptors.</summary>
internal static class ContractMethods
{
    private const string Suffix = "Async";

    /// <summary>The name that the source generator gives the method.</summary>
    public static string WireName(MethodInfo method) => method.GetCustomAttribute<RpcMethodAttribute>()?.Name
        ?? (method.Name.Length > Suffix.Length && method.Name.EndsWith(Suffix, StringComparison.Ordinal) ? method.Name[..^Suffix.Length] : method.Name);
}
