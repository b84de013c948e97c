using System.ComponentModel;
using PolyType.Abstractions;
using RpcNet.Messages;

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

        if (Cache<T>.Found is not { } found || found.Version != version)
        {
            Cache<T>.Found = found = Search<T>(version);
        }

        return found.Serializer is null || HasOtherFormat<T>(found) ? null : found.Serializer;
    }

    private static Answer Search<T>(int version)
    {
        var registration = TypeShapeResolver.ResolveDynamic<T>() is null
            ? Registrations.All.FirstOrDefault(static r => r.Describes(typeof(T)) || Holds(typeof(T), r))
            : null;
        var isContainer = registration?.Describes(typeof(T)) == false;
        return new Answer(version, registration?.Serializer, isContainer, isContainer && RpcShapes.FindAnywhere<T>() is not null);
    }

    /// <summary>A container is left to the library only if it has no shape. [RpcJson] takes precedence over the attributes.</summary>
    private static bool HasOtherFormat<T>(Answer found)
    {
        if (MessageScope.Current is not { } scope)
        {
            return found.HasShapeAnywhere;
        }

        return found.IsContainer ? scope.FindShape<T>() is not null : scope.FindCodec<T>() is IJsonTextCodec;
    }

    /// <summary>Whether the type is a collection or another generic type that contains such types.</summary>
    private static bool Holds(Type type, Registration registration)
    {
        var held = type.GetElementType() is { } element ? [element] : type.GenericTypeArguments;
        return Array.Exists(held, t => registration.Describes(t) || Holds(t, registration));
    }

    private sealed record Registration(IRpcSerializer Serializer, Func<Type, bool> Describes);

    private sealed record Answer(int Version, IRpcSerializer? Serializer, bool IsContainer, bool HasShapeAnywhere);

    private static class Cache<T>
    {
        public static Answer? Found;
    }
}
