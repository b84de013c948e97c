using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Tells the fakes in a test host from the application's classes, which are treated as in any other host.</summary>
internal static class TestFakes
{
    /// <summary>Whether a class, or its object if that exists already, stands in for <paramref name="real"/> and doesn't wrap it.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only tests get here.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Only tests get here.")]
    public static bool IsFake(Type type, object? instance, Type contract, Type real)
    {
        if (instance is not null && type.GetInterface("Castle.DynamicProxy.IProxyTargetAccessor") is { } castle)
        {
            // Moq, NSubstitute and FakeItEasy make such proxies. Unlike a decorator, a mock has no other object as its target.
            return (castle.GetMethod("DynProxyGetTarget")?.Invoke(instance, parameters: null) ?? instance) == instance;
        }

        return MayHoldFakes(type.Assembly, real)
            && !type.GetConstructors().SelectMany(static c => c.GetParameters()).Any(p => p.ParameterType.IsAssignableTo(contract));
    }

    /// <summary>A library without RpcNet.Testing doesn't count, because nothing tells its fakes from its decorators.</summary>
    public static bool MayHoldFakes(Assembly code, Type real) =>
        !code.IsDynamic && code != real.Assembly && ApplicationAssemblies.IsOfTests(code);
}
