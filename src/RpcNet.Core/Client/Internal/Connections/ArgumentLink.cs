using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using static RpcNet.Client.Internal.MessageParts;

namespace RpcNet.Client.Internal;

/// <summary>An object of the filters' copy of the arguments, and the caller's object that it stands for.</summary>
/// <param name="parts">A link for each member or item; null if the two objects can't be compared part by part.</param>
internal sealed class ArgumentLink(object copy, object? original, ArgumentLink?[]? parts)
{
    public object Copy => copy;

    public object? Original => original;

    public bool IsFollowed => parts is not null;

    /// <summary>Links all objects of a copy that no filter has changed yet.</summary>
    public static ArgumentLink? Create(object? copy, object? original) => Create(copy, original, new(ReferenceEqualityComparer.Instance));

    /// <summary>Gives each copied argument the members that it lacks. Returns whether there were any.</summary>
    public static bool AddMissingMembers(object? copy, object? original)
    {
        var hasAdded = false;
        foreach (var (from, to) in Split(original).Zip(Split(copy)))
        {
            foreach (var field in to is ValueType ? [] : FindFields(to, from))
            {
                var value = field.GetValue(from);
                var copied = field.GetValue(to);
                var lacksItems = CountItems(copied) == 0 && CountItems(value) > 0;
                if ((copied is null || IsScalar(copied) || lacksItems) && !IsSame(copied, value))
                {
                    field.SetValue(to, value);
                    hasAdded = true;
                }
            }
        }

        return hasAdded;

        static IEnumerable<object?> Split(object? arguments) => arguments is ITuple ? ReadItems(arguments) : [arguments];

        // A struct's default value may throw when it's counted.
        static int? CountItems(object? value) => value is not ValueType and ICollection items ? items.Count : null;
    }

    /// <summary>Returns null for a plain value, such as a number, a text or null.</summary>
    public ArgumentLink? FindPart(int index) => parts!.ElementAtOrDefault(index);

    /// <summary>Whether this copy or one of its parts is among the objects.</summary>
    public bool HasCopyIn(HashSet<object> objects) => objects.Contains(copy) || (parts ?? []).Any(part => part?.HasCopyIn(objects) == true);

    /// <summary>Whether the caller's object has values that a copy lacks, and so does an object made from it.</summary>
    public bool HasMoreThan(object? unchangedCopy) => IsFollowed && unchangedCopy is not null && ReadParts(unchangedCopy, original)
        .Where((pair, i) => FindPart(i)?.HasMoreThan(pair.OfCopy) ?? !IsEqual(pair.OfCopy, pair.OfOriginal))
        .Any();

    private static ArgumentLink? Create(object? copy, object? original, HashSet<object> visited)
    {
        if (copy is null || IsScalar(copy) || IsSame(copy, original))
        {
            return null;
        }

        var areCollections = (HasItems(copy) && HasItems(original)) || (copy is IDictionary && original is IDictionary);
        var fields = areCollections ? [] : FindFields(copy, original);
        if (fields.Length > 0 && !Array.Exists(fields, MayHaveParts))
        {
            // Long lists of such flat objects are common, so they must be cheap.
            return new ArgumentLink(copy, original, parts: []);
        }

        if ((!areCollections && fields.Length == 0) || !visited.Add(copy))
        {
            return new ArgumentLink(copy, original, parts: null);
        }

        var links = areCollections ? LinkItems(copy, original!, visited) : LinkFields(fields, copy, original, visited);
        return new ArgumentLink(copy, original, links);
    }

    private static ArgumentLink?[] LinkFields(FieldInfo[] fields, object copy, object? original, HashSet<object> visited) =>
        Array.ConvertAll(fields, f => MayHaveParts(f) ? Create(f.GetValue(copy), f.GetValue(original), visited) : null);

    private static bool MayHaveParts(FieldInfo field) => Type.GetTypeCode(field.FieldType) == TypeCode.Object;

    private static ArgumentLink?[] LinkItems(object copy, object original, HashSet<object> visited)
    {
        var pairs = ReadParts(copy, original);
        var isPlain = copy is not ITuple && IsScalar(pairs.FirstOrDefault().OfCopy);
        return isPlain ? [] : [.. pairs.Select(pair => Create(pair.OfCopy, pair.OfOriginal, visited))];
    }
}
