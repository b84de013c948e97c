using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Tells the fakes in a test host from objects that may pass calls to the class that they replace.</summary>
internal static class TestFakes
{
    /// <summary>Whether a class, or its object if that exists already, stands in for <paramref name="real"/>.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only tests get here.")]
    public static bool IsFake(Type type, object? instance, Type real)
    {
        if (instance is not null && type.GetInterface("Castle.DynamicProxy.IProxyTargetAccessor") is { } castle)
        {
            // Moq, NSubstitute and FakeItEasy make such proxies. Unlike a decorator, a mock has no other object as its target.
            return (castle.GetMethod("DynProxyGetTarget")?.Invoke(instance, parameters: null) ?? instance) == instance;
        }

        // A fake takes its answers as objects.
        return MayHoldFakes(type.Assembly, real)
            && !Implementations.ListInputs(type).Any(input => input != typeof(object) && Implementations.Provides(input, real));
    }

    /// <summary>Whether an assembly belongs to the tests, or is a library that can't name <paramref name="real"/>.</summary>
    public static bool MayHoldFakes(Assembly code, Type real)
    {
        if (code.IsDynamic || code == real.Assembly || KeptClasses.IsNative)
        {
            return false;
        }

        var used = ApplicationAssemblies.ListUsed(code);
        return !used.Contains(real.Assembly) || used.Any(static assembly => assembly.GetName().Name == "RpcNet.Testing");
    }
}
