using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>Tells a decorator from a mock: its fields lead to a client, or to a container that can give one.</summary>
internal static class HeldClients
{
    /// <summary>Enough for a Lazy or a dictionary. The calls that a mocking library records lie deeper.</summary>
    private const int MaxDepth = 5;

    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Always true with Native AOT, which may hide fields.</summary>
    public static bool MayBeIn<TService>(TService holder)
        where TService : class
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { holder };
        var unread = new Queue<(object Value, int Depth)>([(holder, 0)]);
        while (RuntimeFeature.IsDynamicCodeSupported && unread.TryDequeue(out var next))
        {
            foreach (var part in ListParts(next.Value, next.Depth == 0 ? OwnFields | BindingFlags.Static : OwnFields).Where(seen.Add))
            {
                if (part is RpcInvoker or IServiceProvider)
                {
                    return true;
                }

                // Each decorator of a chain has the whole depth.
                var depth = part is TService ? 0 : next.Depth + 1;
                if (depth < MaxDepth)
                {
                    unread.Enqueue((part, depth));
                }
            }
        }

        return !RuntimeFeature.IsDynamicCodeSupported;
    }

    /// <summary>Returns the objects that a value refers to, also through its arrays and structs.</summary>
    private static IEnumerable<object> ListParts(object value, BindingFlags kinds) => ReadSlots(value, kinds).SelectMany(slot =>
        slot is ValueType || (slot is Array && value is not (Array or ValueType)) ? ListParts(slot, OwnFields) : [slot]);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Trimming keeps each field that the application reads.")]
    private static IEnumerable<object> ReadSlots(object value, BindingFlags kinds)
    {
        if (value is Array items)
        {
            return value.GetType().GetElementType()!.IsPrimitive ? [] : items.OfType<object>();
        }

        List<FieldInfo> fields = [];
        for (var type = value is MemberInfo or Pointer ? null : value.GetType(); type is { IsPrimitive: false }; type = type.BaseType)
        {
            fields.AddRange(type.GetFields(kinds).Where(static field => !field.FieldType.IsPrimitive));
        }

        return fields.Select(field => field.GetValue(value)).OfType<object>();
    }
}
