using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RpcNet.Server.Internal;

/// <summary>Finds ASP.NET Core's authorization attributes where nothing can apply them, so that they aren't ignored.</summary>
/// <remarks>They're found by name, because only a host has their package.</remarks>
internal static class AuthorizeAttributes
{
    /// <summary>Whether the members restrict their callers.</summary>
    public static bool AreOn(params MemberInfo[] members)
    {
        var types = members.SelectMany(static member => member.GetCustomAttributes(inherit: true)).Select(static a => a.GetType()).ToList();
        return types.Exists(IsRule) && !types.Exists(static type => type.Name == "AllowAnonymousAttribute");
    }

    public static InvalidOperationException CreateHostlessException(RpcMethod method) => new(
        $"[Authorize] of {method.FullName} needs a host. Serve the method with AddRpcNet(), or check its callers in RpcServerOptions.Authorize.");

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The trimmer keeps the base class, which most rules have.")]
    private static bool IsRule(Type? type) => type is not null && (type.Name == "AuthorizeAttribute"
        || Array.Exists(type.GetInterfaces(), static i => i.Name is "IAuthorizeData" or "IAuthorizationRequirementData")
        || IsRule(type.BaseType));
}
