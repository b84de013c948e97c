using System.Reflection;
using System.Runtime.CompilerServices;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Messages;

namespace RpcNet;

/// <summary>Finds the generated shapes of message types. A shape describes a type to the serializer, without reflection.</summary>
/// <remarks>
/// Every type that a contract can reach has a shape, and so does a type with [GenerateShape] or [GenerateShapeFor&lt;T&gt;]. A generated module
/// initializer registers the shapes of an assembly. All members can be called concurrently.
/// </remarks>
public static class RpcShapes
{
    private static readonly AssemblyRegistry<ITypeShapeProvider> Providers = new();

    static RpcShapes() => Providers.Add(BuiltInShapes.GeneratedTypeShapeProvider, typeof(BuiltInShapes).Assembly);

    /// <summary>Adds the shapes of an assembly. Called by generated module initializers. Adding them again has no effect.</summary>
    public static void Register(ITypeShapeProvider provider)
    {
        ArgumentNullException.ThrowIfNull(provider);
        ShapeSerializer.Keep();
        Providers.Add(provider, provider.GetType().Assembly);
    }

    /// <summary>Returns the shape of <typeparamref name="T"/>, or null if no assembly has one.</summary>
    public static ITypeShape<T>? Find<T>() => MessageScope.Current?.FindShape<T>() ?? FindAnywhere<T>();

    /// <summary>Changes when an assembly adds its shapes.</summary>
    internal static int Version => Providers.Version;

    /// <summary>Finds the shapes of the types that have a generated codec.</summary>
    internal static Func<Type, ITypeShape?>? OfCodecs { get; set; }

    /// <summary>Finds a shape whatever the current scope is.</summary>
    internal static ITypeShape<T>? FindAnywhere<T>() =>
        Read(Cache<T>.Shape) ?? Read(Cache<T>.Any) ?? Keep(ref Cache<T>.Any, FindDeclaredAnywhere<T>() ?? OfCodecs?.Invoke(typeof(T)));

    /// <summary>Returns the shape that PolyType has generated, or null.</summary>
    internal static ITypeShape<T>? FindDeclared<T>() => MessageScope.Current?.FindDeclared<T>() ?? FindDeclaredAnywhere<T>();

    /// <summary>Returns the shape that the build of an assembly can rely on, or null.</summary>
    internal static ITypeShape<T>? FindDeclaredFor<T>(Assembly user) =>
        TypeShapeResolver.ResolveDynamic<T>() ?? FindRegisteredFor(user, typeof(T)) as ITypeShape<T>;

    /// <summary>Looks at the built-in shapes, at those of an assembly, and at those of the type's own assemblies, in this order.</summary>
    internal static ITypeShape? FindRegisteredFor(Assembly user, Type type)
    {
        InitializeModules(type);
        return AssembliesOf(type).Prepend(user).Prepend(typeof(BuiltInShapes).Assembly)
            .SelectMany(static assembly => Providers.All.Where(provider => provider.GetType().Assembly == assembly))
            .Select(provider => provider.GetTypeShape(type))
            .FirstOrDefault(static shape => shape is not null);
    }

    /// <summary>Prefers the shape of the current scope.</summary>
    internal static ITypeShape? FindRegistered(Type type) =>
        (MessageScope.Current is { } scope ? FindRegisteredFor(scope.Assembly, type) : null) ?? FindRegisteredAnywhere(type);

    private static ITypeShape<T>? FindDeclaredAnywhere<T>()
    {
        if (Read(Cache<T>.Shape) is { } cached)
        {
            return cached;
        }

        var shape = TypeShapeResolver.ResolveDynamic<T>() ?? FindRegisteredAnywhere(typeof(T)) as ITypeShape<T>;
        if (shape is null)
        {
            // The runtime can delay an assembly's module initializer until its code is first used.
            InitializeModules(typeof(T));
            shape = FindRegisteredAnywhere(typeof(T)) as ITypeShape<T>;
        }

        return Keep(ref Cache<T>.Shape, shape);
    }

    private static ITypeShape? FindRegisteredAnywhere(Type type) =>
        Providers.All.Select(provider => provider.GetTypeShape(type)).FirstOrDefault(static shape => shape is not null);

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

    private static IEnumerable<Assembly> AssembliesOf(Type type) =>
        type.GetElementType() is { } element ? AssembliesOf(element) : type.GenericTypeArguments.SelectMany(AssembliesOf).Prepend(type.Assembly);

    private static ITypeShape<T>? Read<T>(WeakReference<ITypeShape<T>>? cache) => cache?.TryGetTarget(out var shape) == true ? shape : null;

    private static ITypeShape<T>? Keep<T>(ref WeakReference<ITypeShape<T>>? cache, ITypeShape? found)
    {
        var shape = found as ITypeShape<T>;
        cache = shape is null ? null : new(shape);
        return shape;
    }

    /// <summary>A shape belongs to its provider, which can be in a collectible assembly even if the type isn't.</summary>
    private static class Cache<T>
    {
        public static WeakReference<ITypeShape<T>>? Shape;
        public static WeakReference<ITypeShape<T>>? Any;
    }
}
