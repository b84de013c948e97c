using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RpcNet.Client.Internal;

/// <summary>Tells from a message's declaration whether it can have a sequence that gives its items only once.</summary>
internal static class IteratorTypes
{
    private const BindingFlags OwnMembers = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>A generic class can lead to ever new types.</summary>
    private const int MaxTypes = 1000;

    public static bool AreWithin(Type message)
    {
        var seen = new HashSet<Type> { message };
        var unread = new Stack<Type>(seen);
        while (unread.TryPop(out var type))
        {
            if (MayBeIterator(type) || seen.Count > MaxTypes)
            {
                return true;
            }

            foreach (var part in ListParts(type).Where(seen.Add))
            {
                unread.Push(part);
            }
        }

        return false;
    }

    private static bool IsOfPlatform(Type type) => type.Namespace?.Split('.')[0] is "System";

    /// <summary>An abstract class or an interface of the application can stand for any class.</summary>
    private static bool MayBeIterator(Type type) => type == typeof(IEnumerable)
        || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>))
        || (type.IsAbstract && !IsOfPlatform(type));

    private static IEnumerable<Type> ListNamedTypes(CustomAttributeData attribute) =>
        attribute.ConstructorArguments.Select(static argument => argument.Value).OfType<Type>().Concat(attribute.AttributeType.GenericTypeArguments);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The generator keeps the members of messages.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The generator keeps the members of messages.")]
    private static List<Type> ListParts(Type type)
    {
        List<Type> parts = [.. type.GenericTypeArguments];
        if (type.GetElementType() is { } element)
        {
            parts.Add(element);
        }

        // Each serializer has its own attribute that lists the derived types.
        if (type is { IsClass: true, IsSealed: false } && !IsOfPlatform(type))
        {
            parts.AddRange(type.GetCustomAttributesData().SelectMany(ListNamedTypes).Where(type.IsAssignableFrom));
        }

        for (var owner = type; owner is not null; owner = owner.BaseType)
        {
            if (IsOfPlatform(owner))
            {
                parts.AddRange(owner.GenericTypeArguments);
                continue;
            }

            parts.AddRange(owner.GetFields(OwnMembers).Select(static field => field.FieldType));
            parts.AddRange(owner.GetProperties(OwnMembers).Select(static property => property.PropertyType));
        }

        return parts;
    }
}
