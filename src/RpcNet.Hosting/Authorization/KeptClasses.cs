using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Authorization;

/// <summary>The classes whose methods and fields reflection shows in full.</summary>
/// <remarks>
/// Native AOT hides the members of other classes although their code runs. Such a class looks as if it only inherited its methods,
/// so reflection can't tell. Code that keeps a class says so with a switch, which the source generator can set without a public API.
/// </remarks>
internal static class KeptClasses
{
    /// <summary>A project with PublishAot has no dynamic code under "dotnet run" either, but there it has all its metadata.</summary>
    public static readonly bool IsNative = !RuntimeFeature.IsDynamicCodeSupported && !typeof(object).HasMetadataToken();

    public static void Add([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] Type type)
    {
        if (IsNative)
        {
            AppContext.SetSwitch(GetSwitchName(type), isEnabled: true);
        }
    }

    public static bool Contains(Type type) => !IsNative || AppContext.TryGetSwitch(GetSwitchName(type), out _);

    private static string GetSwitchName(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        return $"RpcNet.Kept:{definition.FullName?.Replace('+', '.')}, {type.Assembly.GetName().Name}";
    }
}
