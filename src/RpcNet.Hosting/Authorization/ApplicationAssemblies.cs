using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;

namespace RpcNet.Hosting.Authorization;

/// <summary>The assemblies that may hold the application's classes, and their references.</summary>
internal static class ApplicationAssemblies
{
    public static IEnumerable<Assembly> Loaded => AppDomain.CurrentDomain.GetAssemblies().Where(IsOfApplication);

    /// <summary>Returns null in a native program, which can't list references but has all assemblies loaded.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = ContractMethods.Kept)]
    public static AssemblyName[]? FindReferences(Assembly assembly) => KeptClasses.IsNative ? null : assembly.GetReferencedAssemblies();

    /// <summary>Leaves out the references that are missing or aren't the application's.</summary>
    public static List<Assembly> LoadReferences(Assembly assembly) =>
        [.. (FindReferences(assembly) ?? []).Where(IsOfApplication).Select(Load).OfType<Assembly>()];

    /// <summary>Whether an assembly uses RpcNet.Testing, itself or through a library of fixtures.</summary>
    public static bool IsOfTests(Assembly assembly)
    {
        HashSet<Assembly> seen = [];
        return UsesTesting(assembly);

        bool UsesTesting(Assembly user) =>
            seen.Add(user) && (user.GetName().Name == "RpcNet.Testing" || LoadReferences(user).Exists(UsesTesting));
    }

    /// <summary>Listing the types of RpcNet and its libraries would take a native program megabytes.</summary>
    private static bool IsOfApplication(AssemblyName name) => name.Name?.Split('.')
        is not (["System" or "Microsoft" or "PolyType", ..] or ["Nerdbank", "MessagePack"]
            or ["RpcNet", "Abstractions" or "Core" or "Cluster" or "Hosting"] or ["RpcNet", "Transports", "Ngtcp2"]);

    private static bool IsOfApplication(Assembly assembly)
    {
        try
        {
            return !assembly.IsDynamic && IsOfApplication(assembly.GetName());
        }
        catch (CultureNotFoundException)
        {
            // Native AOT lists assemblies of translations even if the program has no cultures.
            return false;
        }
    }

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
}
