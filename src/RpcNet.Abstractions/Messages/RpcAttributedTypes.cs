using System.ComponentModel;
using PolyType.Abstractions;

namespace RpcNet;

/// <summary>
/// Serializers for message types with attributes of another library, such as MessagePack-CSharp's [MessagePackObject]. The default
/// serializer uses them for these types, so that their attributes work.
/// </summary>
/// <remarks>They aren't used for types with [GenerateShape]. All members can be called concurrently.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcAttributedTypes
{
    private static readonly AssemblyRegistry<Registration> Registrations = new();

    /// <summary>Adds a serializer. Called by generated module initializers. Adding the same one again has no effect.</summary>
    /// <param name="serializer">A serializer with the same format as the default one.</param>
    /// <param name="describes">Whether a type has the library's attributes.</param>
    public static void Register(IRpcSerializer serializer, Func<Type, bool> describes)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        ArgumentNullException.ThrowIfNull(describes);
        if (!Registrations.All.Any(r => ReferenceEquals(r.Serializer, serializer)))
        {
            Registrations.Add(new Registration(serializer, describes), serializer.GetType().Assembly);
        }
    }

    /// <summary>Returns the serializer for <typeparamref name="T"/>, or null if the type has no attributes of a registered library.</summary>
    public static IRpcSerializer? Find<T>()
    {
        var version = Registrations.Version;
        if (version == 0)
        {
            return null;
        }

        if (Cache<T>.Found is { } found && found.Version == version)
        {
            return found.Serializer;
        }

        var serializer = TypeShapeResolver.ResolveDynamic<T>() is null
            ? Registrations.All
                .FirstOrDefault(static r => r.Describes(typeof(T)) || (Holds(typeof(T), r) && RpcShapes.Find<T>() is null))?.Serializer
            : null;
        Cache<T>.Found = new Answer(version, serializer);
        return serializer;
    }

    /// <summary>Whether the type is a collection or another generic type that contains such types.</summary>
    private static bool Holds(Type type, Registration registration)
    {
        var held = type.GetElementType() is { } element ? [element] : type.GenericTypeArguments;
        return Array.Exists(held, t => registration.Describes(t) || Holds(t, registration));
    }

    private sealed record Registration(IRpcSerializer Serializer, Func<Type, bool> Describes);

    private sealed record Answer(int Version, IRpcSerializer? Serializer);

    private static class Cache<T>
    {
        public static Answer? Found;
    }
}
