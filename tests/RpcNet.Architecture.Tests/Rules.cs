using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet.Architecture.Tests;

/// <summary>The rules. They take assemblies and types as arguments, so that tests can show that they fail.</summary>
internal static class Rules
{
    /// <summary>The assemblies of RpcNet that each assembly can reference.</summary>
    public static IReadOnlyDictionary<string, string[]> Arrows { get; } = new Dictionary<string, string[]>
    {
        ["RpcNet.Abstractions"] = [],
        ["RpcNet.Core"] = ["RpcNet.Abstractions"],
        ["RpcNet.Transports.Ngtcp2"] = ["RpcNet.Abstractions", "RpcNet.Core"],
        ["RpcNet.Cluster"] = ["RpcNet.Abstractions", "RpcNet.Core"],
        ["RpcNet.Hosting"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Transports.Ngtcp2"],
        ["RpcNet.AspNetCore"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.Grpc"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Hosting"],
        ["RpcNet.Batching"] = ["RpcNet.Abstractions"],
        ["RpcNet.AI"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Hosting", "RpcNet.Batching"],
        ["RpcNet.Authentication.JwtBearer"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Hosting"],
        ["RpcNet.FusionCache"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.Leases.Kubernetes"] = ["RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.Leases.PostgreSql"] = ["RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.OpenTelemetry"] = ["RpcNet.Core"],
        ["RpcNet.ServiceDiscovery"] = ["RpcNet.Core", "RpcNet.Hosting"],
        ["RpcNet.Aspire.Hosting"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.Testing"] = ["RpcNet.Abstractions", "RpcNet.Core", "RpcNet.Cluster", "RpcNet.Hosting"],
        ["RpcNet.Serialization.MessagePack"] = ["RpcNet.Abstractions"],
    };

    /// <summary>The packages that each assembly can reference.</summary>
    private static readonly Dictionary<string, string[]> Outside = new()
    {
        ["RpcNet.Abstractions"] = ["PolyType", "Nerdbank.MessagePack"],
        ["RpcNet.Core"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions.Logging.Abstractions"],
        ["RpcNet.Transports.Ngtcp2"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["RpcNet.Cluster"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions.Logging.Abstractions"],
        ["RpcNet.Hosting"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions.", "Microsoft.AspNetCore.Authorization", "Microsoft.AspNetCore.Metadata"],
        ["RpcNet.AspNetCore"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.AspNetCore.", "Microsoft.Extensions.", "Microsoft.Net.Http.Headers", "Microsoft.OpenApi"],
        ["RpcNet.Grpc"] = ["Nerdbank.MessagePack", "Grpc.", "Google.Protobuf", "Microsoft.AspNetCore.", "Microsoft.Extensions."],
        ["RpcNet.Batching"] = ["Microsoft.Extensions.DependencyInjection.Abstractions"],
        ["RpcNet.AI"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions."],
        ["RpcNet.Authentication.JwtBearer"] = ["Microsoft.Extensions.", "Microsoft.IdentityModel.", "Microsoft.AspNetCore.Authentication", "Microsoft.AspNetCore.Authentication.Abstractions", "Microsoft.AspNetCore.Http", "Microsoft.AspNetCore.Http."],
        ["RpcNet.FusionCache"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions.", "ZiggyCreatures.FusionCache"],
        ["RpcNet.Leases.Kubernetes"] = ["Microsoft.Extensions.", "KubernetesClient"],
        ["RpcNet.Leases.PostgreSql"] = ["Microsoft.Extensions.", "Npgsql"],
        ["RpcNet.OpenTelemetry"] = ["OpenTelemetry.Api"],
        ["RpcNet.ServiceDiscovery"] = ["Microsoft.Extensions."],
        ["RpcNet.Aspire.Hosting"] = ["PolyType", "Nerdbank.MessagePack", "Microsoft.Extensions.", "Aspire.Hosting"],
        ["RpcNet.Testing"] = ["Microsoft.Extensions.", "Nerdbank.MessagePack"],
        ["RpcNet.Serialization.MessagePack"] = ["MessagePack", "MessagePack.Annotations"],
    };

    public static IEnumerable<string> ReferencesAgainstTheArrows(string assembly, IEnumerable<string> references) => references
        .Where(static r => r.StartsWith("RpcNet.", StringComparison.Ordinal))
        .Where(r => !Arrows[assembly].Contains(r))
        .Select(r => $"{assembly} must not refer to {r}");

    public static IEnumerable<string> ReferencesToTheOutside(string assembly, IEnumerable<string> references) => references
        .Where(static r => !r.StartsWith("RpcNet.", StringComparison.Ordinal) && !IsFramework(r))
        .Where(r => !Outside[assembly].Any(allowed => allowed.EndsWith('.') ? r.StartsWith(allowed, StringComparison.Ordinal) : r == allowed))
        .Select(r => $"{assembly} must not refer to {r}");

    /// <summary>Internal classes must be sealed, static or base classes, and types in an Internal namespace must not be public.</summary>
    public static IEnumerable<string> ExposedImplementations(IReadOnlyCollection<Type> types)
    {
        foreach (var type in types.Where(static t => !IsGenerated(t)))
        {
            if (type.IsVisible && type.Namespace is { } space && (space.EndsWith(".Internal", StringComparison.Ordinal) || space.Contains(".Internal.", StringComparison.Ordinal)))
            {
                yield return $"{type} is public in a namespace of implementations";
            }

            if (!type.IsVisible && type is { IsClass: true, IsSealed: false, IsAbstract: false } && !IsMadeToBeOverridden(type) && !types.Any(t => IsHeir(t, type)))
            {
                yield return $"{type} is internal and should be sealed";
            }
        }
    }

    private static bool IsMadeToBeOverridden(Type type) => type.BaseType == typeof(DispatchProxy) ||
        type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Any(static m => m is { IsVirtual: true, IsFinal: false } && m.GetBaseDefinition() == m && !IsRecordMember(m));

    /// <summary>The compiler adds virtual members to unsealed records.</summary>
    private static bool IsRecordMember(MethodInfo method) => method.Name is "get_EqualityContract" or "PrintMembers" or "<Clone>$" or "Equals";

    private static bool IsHeir(Type type, Type of) =>
        type.BaseType is { } parent && (parent == of || (parent.IsGenericType && parent.GetGenericTypeDefinition() == of));

    private static bool IsFramework(string reference) =>
        reference is "netstandard" or "mscorlib" or "System" || reference.StartsWith("System.", StringComparison.Ordinal) || reference == "Microsoft.Win32.Primitives";

    private static bool IsGenerated(Type type) => type.Name.Contains('<', StringComparison.Ordinal)
        || type.IsDefined(typeof(CompilerGeneratedAttribute))
        || type.IsDefined(typeof(System.CodeDom.Compiler.GeneratedCodeAttribute))
        || (type.DeclaringType is { } outer && IsGenerated(outer));
}
