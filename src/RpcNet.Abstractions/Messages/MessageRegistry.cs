using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet.Messages;

/// <summary>Finds the generated codec of a type: in the current scope or, if that has no format for it, in any loaded assembly.</summary>
internal static class MessageRegistry
{
    private static readonly AssemblyRegistry<MessageScope> Scopes = new();

    public static bool HasCollectible => Scopes.HasCollectible;

    public static void Add(Func<Type, MessageCodec?> find)
    {
        var scope = MessageScope.Of(find.Method.Module.Assembly);
        scope.AddCodecs(find);
        Scopes.Add(scope, scope.Assembly);
        RpcShapes.OfCodecs = static type => FindAnywhere(type)?.UntypedShape;
    }

    /// <summary>Finds a certain kind of codec. Another assembly may have another kind for the type.</summary>
    public static TCodec? FindAs<TCodec>(Type type) => (MessageScope.Current is { } current ? [current] : Scopes.All)
        .Select(scope => scope.FindCodec(type)).OfType<TCodec>().FirstOrDefault();

    public static MessageCodec<T>? Find<T>() => Find<T>(out _);

    /// <param name="other">The codec's scope, unless it's the current one. Enter it to run the codec.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static MessageCodec<T>? Find<T>(out MessageScope? other)
    {
        other = null;
        return MessageScope.Current?.FindCodec<T>() ?? Cache<T>.Scalar ?? FindElsewhere<T>(out other);
    }

    /// <summary>Finds a codec whatever the current scope is.</summary>
    public static MessageCodec? FindAnywhere(Type type) => FindOwner(Scopes.All, type)?.FindCodec(type);

    /// <summary>The assemblies whose contracts can reach a type. A type of MessagePack-CSharp has no codec, so it may be in any.</summary>
    public static IEnumerable<Assembly> AssembliesWith(Type type) => Scopes.All
        .Where(scope => scope.FindCodec(type) is not null || FindAnywhere(type) is null).Select(static scope => scope.Assembly);

    private static MessageCodec<T>? FindElsewhere<T>(out MessageScope? other)
    {
        other = null;
        var owner = Cache<T>.Owner ?? Search<T>();
        var codec = owner?.FindCodec<T>();
        if (codec is ScalarCodec<T>)
        {
            return Cache<T>.Scalar = codec;
        }

        if (codec is null || (MessageScope.Current is { } current && HasFormatWithoutCodec<T>(current)))
        {
            return null;
        }

        other = owner!.With(MessageOptions.Current);
        return codec;
    }

    /// <summary>A type can have only a shape, and no contract has codecs for the types of MessagePack-CSharp.</summary>
    private static bool HasFormatWithoutCodec<T>(MessageScope scope) =>
        scope.FindDeclared<T>() is not null || RpcAttributedTypes.Find<T>() is not null;

    /// <summary>The program's own assembly comes first, because the order of the others depends on when they're loaded.</summary>
    private static MessageScope? FindOwner(IEnumerable<MessageScope> scopes, Type type) =>
        scopes.OrderBy(static scope => scope.Assembly != Assembly.GetEntryAssembly()).FirstOrDefault(scope => scope.FindCodec(type) is not null);

    private static MessageScope? Search<T>()
    {
        var version = Scopes.Version;
        if (Cache<T>.Last is { } last && last.Version == version)
        {
            var known = (MessageScope?)last.Owner?.Target;
            if (known is not null || last.Owner is null)
            {
                return known;
            }
        }

        RpcShapes.InitializeModules(typeof(T));
        Cache<T>.Owner = FindOwner(Scopes.Permanent, typeof(T));
        var owner = Cache<T>.Owner ?? FindOwner(Scopes.All, typeof(T));
        Cache<T>.Last = new SearchResult(version, owner is null ? null : new WeakReference(owner));
        return owner;
    }

    /// <summary>A collectible assembly also has codecs for types that outlive it, such as a list of strings.</summary>
    private sealed record SearchResult(int Version, WeakReference? Owner);

    private static class Cache<T>
    {
        /// <summary>A scalar has the same codec in every scope.</summary>
        public static MessageCodec<T>? Scalar;
        public static MessageScope? Owner;
        public static SearchResult? Last;
    }
}
