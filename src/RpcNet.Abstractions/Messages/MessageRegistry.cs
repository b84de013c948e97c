using System.Reflection;

namespace RpcNet.Messages;

/// <summary>Finds the generated codec of a type among those of all loaded assemblies.</summary>
internal static class MessageRegistry
{
    private static readonly Lock Gate = new();
    private static Func<Type, MessageCodec?>[] _assemblies = [];

    public static void Add(Func<Type, MessageCodec?> assembly)
    {
        lock (Gate)
        {
            Volatile.Write(ref _assemblies, [.. _assemblies, assembly]);
            RpcShapes.OfCodecs = static type => Find(type)?.UntypedShape;
        }
    }

    /// <summary>Finds a certain kind of codec. An assembly of an older release may have another one for the type.</summary>
    public static TCodec? FindAs<TCodec>(Type type) =>
        Volatile.Read(ref _assemblies).Select(find => find(type)).OfType<TCodec>().FirstOrDefault();

    public static MessageCodec<T>? Find<T>() => Cache<T>.Codec ?? Search<T>();

    public static MessageCodec? Find(Type type) => Volatile.Read(ref _assemblies).Select(find => find(type)).FirstOrDefault(static c => c is not null);

    /// <summary>The assemblies whose contracts can reach a type. A type of MessagePack-CSharp has no codec, so it may be in any.</summary>
    public static IEnumerable<Assembly> AssembliesWith(Type type) => Volatile.Read(ref _assemblies)
        .Where(find => find(type) is not null || Find(type) is null).Select(static find => find.Method.Module.Assembly);

    private static MessageCodec<T>? Search<T>()
    {
        var assemblies = Volatile.Read(ref _assemblies);
        if (ReferenceEquals(Cache<T>.MissingIn, assemblies))
        {
            return null;
        }

        RpcShapes.InitializeModules(typeof(T));
        if (Find(typeof(T)) is MessageCodec<T> codec)
        {
            return Cache<T>.Codec = codec;
        }

        Cache<T>.MissingIn = assemblies;
        return null;
    }

    private static class Cache<T>
    {
        public static MessageCodec<T>? Codec;
        public static object? MissingIn;
    }
}
