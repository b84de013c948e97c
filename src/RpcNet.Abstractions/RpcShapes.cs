using System.Runtime.CompilerServices;
using PolyType;
using PolyType.Abstractions;

namespace RpcNet;

/// <summary>Finds the generated shapes of message types. A shape describes a type to the serializer, without reflection.</summary>
/// <remarks>
/// Every type that a contract can reach has a shape, and so does a type with [GenerateShape] or [GenerateShapeFor&lt;T&gt;]. A generated module
/// initializer registers the shapes of an assembly. All members can be called concurrently.
/// </remarks>
public static class RpcShapes
{
    private static readonly Lock Gate = new();
    private static ITypeShapeProvider[] _providers = [BuiltInShapes.GeneratedTypeShapeProvider];

    /// <summary>Adds the shapes of an assembly. Called by generated module initializers. Adding them again has no effect.</summary>
    public static void Register(ITypeShapeProvider provider)
    {
        ArgumentNullException.ThrowIfNull(provider);
        lock (Gate)
        {
            if (Array.IndexOf(_providers, provider) < 0)
            {
                Volatile.Write(ref _providers, [.. _providers, provider]);
            }
        }
    }

    /// <summary>Returns the shape of <typeparamref name="T"/>, or null if no assembly has one.</summary>
    public static ITypeShape<T>? Find<T>() => Cache<T>.Shape ?? (Cache<T>.Any ??= FindDeclared<T>() ?? OfCodecs?.Invoke(typeof(T)) as ITypeShape<T>);

    /// <summary>Finds the shapes of the types that have a generated codec.</summary>
    internal static Func<Type, ITypeShape?>? OfCodecs { get; set; }

    /// <summary>Returns the shape that PolyType has generated, or null.</summary>
    internal static ITypeShape<T>? FindDeclared<T>()
    {
        if (Cache<T>.Shape is { } cached)
        {
            return cached;
        }

        var shape = TypeShapeResolver.ResolveDynamic<T>() ?? FindRegistered(typeof(T)) as ITypeShape<T>;
        if (shape is null)
        {
            // The runtime can delay an assembly's module initializer until its code is first used.
            InitializeModules(typeof(T));
            shape = FindRegistered(typeof(T)) as ITypeShape<T>;
        }

        Cache<T>.Shape = shape;
        return shape;
    }

    internal static ITypeShape? FindRegistered(Type type)
    {
        foreach (var provider in Volatile.Read(ref _providers))
        {
            if (provider.GetTypeShape(type) is { } shape)
            {
                return shape;
            }
        }

        return null;
    }

    internal static void InitializeModules(Type type)
    {
        RuntimeHelpers.RunModuleConstructor(type.Module.ModuleHandle);
        if (type.GetElementType() is { } element)
        {
            InitializeModules(element);
        }

        foreach (var argument in type.GenericTypeArguments)
        {
            InitializeModules(argument);
        }
    }

    private static class Cache<T>
    {
        public static ITypeShape<T>? Shape;
        public static ITypeShape<T>? Any;
    }
}
