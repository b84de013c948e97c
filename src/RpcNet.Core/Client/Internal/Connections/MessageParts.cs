using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RpcNet.Client.Internal;

/// <summary>
/// Reads and writes the parts of a message. They're <em>members</em> (an object's fields, or a dictionary's keys) or a
/// collection's <em>items</em>.
/// </summary>
internal static class MessageParts
{
    /// <summary>The value of a key that a dictionary doesn't have.</summary>
    public static readonly object Absent = new();

    /// <summary>Finds objects and plain values by <see cref="IsSame"/>. It finds no other struct, since its hash may be poor.</summary>
    public static readonly EqualityComparer<object?> Sameness = EqualityComparer<object?>.Create(
        IsSame, static value => IsScalar(value) ? value!.GetHashCode() : RuntimeHelpers.GetHashCode(value));

    private static readonly ConditionalWeakTable<Type, FieldInfo[]> Fields = [];

    /// <summary>Compares objects by reference, texts by their characters, and structs by their bits.</summary>
    public static bool IsSame(object? one, object? other) => one is string ? one.Equals(other) : RuntimeHelpers.Equals(one, other);

    /// <summary>Also accepts dates that differ only in their kind.</summary>
    public static bool IsEqual(object? one, object? other) => IsSame(one, other) || (IsScalar(one) && one!.Equals(other));

    /// <summary>A local time travels in UTC.</summary>
    public static bool IsSameOnWire(object? original, object? copy) =>
        IsEqual(original, copy) || (original is DateTime { Kind: DateTimeKind.Local } time && time.ToUniversalTime().Equals(copy));

    public static bool AreSame(IEnumerable<object?> some, IEnumerable<object?> others) => some.SequenceEqual(others, Sameness);

    /// <summary>Whether both are arrays of numbers, and differ.</summary>
    public static bool HaveOtherNumbers(object? one, object? other)
    {
        var areNumbers = one is Array && one.GetType() == other?.GetType() && one.GetType().GetElementType()!.IsPrimitive;
        return areNumbers && !AsBytes((Array)one!).SequenceEqual(AsBytes((Array)other!));

        static ReadOnlySpan<byte> AsBytes(Array numbers) =>
            MemoryMarshal.CreateReadOnlySpan(ref MemoryMarshal.GetArrayDataReference(numbers), Buffer.ByteLength(numbers));
    }

    public static bool IsScalar(object? value) => value is IConvertible or Guid or TimeSpan or DateTimeOffset;

    /// <summary>Whether it's a collection without keys that can be read again. A query or an iterator may not allow that.</summary>
    public static bool HasItems(object? value)
    {
        if (value is Array array)
        {
            return array.Rank == 1 && !array.GetType().GetElementType()!.IsPrimitive;
        }

        return value is (ICollection and not IDictionary) or ITuple || (value?.GetType() is { IsGenericType: true } type && IsSet(type));

        static bool IsSet(Type type) => type.GetGenericTypeDefinition() == typeof(HashSet<>);
    }

    /// <summary>Returns the values of all members or items of two objects, in the copy's order.</summary>
    public static IEnumerable<(object? OfCopy, object? OfOriginal)> ReadParts(object copy, object? original)
    {
        if (HasItems(copy) && HasItems(original))
        {
            return ReadItems(copy).Zip(ReadItems(original!));
        }

        return FindMembers(copy, original).Select(member => (Read(copy, member), Read(original!, member)));
    }

    public static IEnumerable<object?> ReadItems(object collection) =>
        collection is ITuple tuple ? Enumerable.Range(0, tuple.Length).Select(i => tuple[i]) : ((IEnumerable)collection).Cast<object?>();

    /// <summary>Whether the caller's collection can take any items that its copy can take.</summary>
    public static bool CanWriteItems(object original, object copy) => (original, copy) switch
    {
        (Array, Array) => original.GetType() == copy.GetType(),
        (IList { IsReadOnly: false, IsFixedSize: false }, IList { IsReadOnly: false, IsFixedSize: false }) =>
            original.GetType().GenericTypeArguments.SequenceEqual(copy.GetType().GenericTypeArguments),
        _ => false,
    };

    /// <summary>Changes a list in place, without emptying it, because other calls may be reading it.</summary>
    public static void WriteItems(object collection, object?[] items)
    {
        lock (collection)
        {
            WriteList((IList)collection, items);
        }
    }

    public static object[] FindMembers(object copy, object? original) =>
        copy is IDictionary entries && original is IDictionary ? [.. entries.Keys.Cast<object>()] : FindFields(copy, original);

    public static object? Read(object owner, object member) => owner switch
    {
        IDictionary entries => entries.Contains(member) ? entries[member] : Absent,
        _ => ((FieldInfo)member).GetValue(owner),
    };

    public static void Write(object owner, object member, object? value)
    {
        if (owner is not IDictionary entries)
        {
            ((FieldInfo)member).SetValue(owner, value);
            return;
        }

        // Several calls can have the same dictionary.
        lock (entries)
        {
            if (value == Absent)
            {
                entries.Remove(member);
            }
            else
            {
                entries[member] = value;
            }
        }
    }

    /// <summary>Only an empty dictionary takes its entries in the given order.</summary>
    public static void SortEntries(IDictionary entries, object[] keys)
    {
        var values = Array.ConvertAll(keys, key => Read(entries, key));
        entries.Clear();
        foreach (var (key, value) in keys.Zip(values))
        {
            Write(entries, key, value);
        }
    }

    /// <summary>Returns none unless both values have one of the application's own classes or structs.</summary>
    public static FieldInfo[] FindFields(object? copy, object? original)
    {
        if (copy is null or IEnumerable || IsScalar(copy) || !copy.GetType().IsInstanceOfType(original))
        {
            return [];
        }

        return Fields.GetValue(copy.GetType(), ListFields);
    }

    /// <summary>Leaves out delegates: the handlers of a caller's events must not hear from a copy.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "The generator keeps the fields of messages.")]
    private static FieldInfo[] ListFields(Type type)
    {
        const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        if ($"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal))
        {
            return [];
        }

        return [.. type.GetFields(Own).Where(static f => !f.FieldType.IsAssignableTo(typeof(Delegate))), .. ListFields(type.BaseType!)];
    }

    private static void WriteList(IList list, object?[] items)
    {
        for (var i = 0; i < items.Length; i++)
        {
            if (i == list.Count)
            {
                list.Add(items[i]);
            }
            else if (!IsSame(list[i], items[i]))
            {
                list[i] = items[i];
            }
        }

        while (list.Count > items.Length)
        {
            list.RemoveAt(list.Count - 1);
        }
    }
}
