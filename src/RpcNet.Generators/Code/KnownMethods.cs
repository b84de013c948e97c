using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>What the methods of .NET do with their arguments. A compiler doesn't see their code.</summary>
internal static class KnownMethods
{
    private static readonly Regex Readers =
        new("^(get_|op_|add_|remove_|Get|TryGet|To|As|Is|Has|Contains|Equals|Compare|IndexOf|Find|Exists|Clone|Enter)");

    /// <param name="method">The method.</param>
    /// <param name="arguments">They begin with the instance, unless the method creates it.</param>
    public static Value Result(IMethodSymbol method, Value[] arguments)
    {
        var inputs = Array.FindAll(arguments, static a => a.Source is not null);
        var isEquality = method.Name is "Equals" or "ReferenceEquals" or "op_Equality" or "op_Inequality"
            && (arguments.Length == 2 || method.ContainingType.Name == "EqualityComparer");
        if (isEquality)
        {
            return arguments[arguments.Length - 2].Compare(arguments.Last());
        }

        if (inputs.Length != 1 || method.Parameters.Any(static p => p.Type.TypeKind == TypeKind.Delegate))
        {
            return Value.Compute(arguments);
        }

        var input = inputs[0];
        var owner = method.ContainingType.Name;
        var isSubject = input.IsCarrier && (input == arguments[0] || method.Name is "Min" or "Max");
        return (isSubject ? method.Name : "") switch
        {
            "ToList" or "ToArray" or "ToDictionary" or "AsReadOnly" or "AsEnumerable" or "Clone" or "GetEnumerator" or "ToImmutableArray"
                or "ToImmutableList" or "ToImmutableDictionary" or "ToFrozenDictionary" => input,
            ".ctor" when owner is "Nullable" or "List" or "Dictionary" or "Queue" or "LinkedList" or "Collection" or "ObservableCollection"
                or "ReadOnlyCollection" or "ReadOnlyDictionary" or "ReadOnlySet" => input,
            ".ctor" when owner is "HashSet" or "SortedSet" => input.After(owner),
            "ToHashSet" or "ToImmutableHashSet" or "ToFrozenSet" or "Distinct" or "Order" => input.After(method.Name),
            "Max" or "Clamp" when arguments.Contains(Value.Zero) => input.After(method.Name + "Zero"),
            "Trim" or "TrimStart" or "TrimEnd" or "ToLower" or "ToUpper" or "ToLowerInvariant" or "ToUpperInvariant" or "ToUniversalTime"
                or "get_Date" or "Min" or "Max" or "Clamp" or "Abs" or "Round" or "Floor" or "Ceiling" => input.After(method.Name),
            "get_HasValue" when owner == "Nullable" => input.Compare(Value.Zero),
            "get_Value" or "GetValueOrDefault" when owner == "Nullable" => input.After(Value.IfNull),
            _ => method.MethodKind == MethodKind.PropertyGet ? input.Member() : Value.Compute(arguments),
        };
    }

    public static bool MayChangeFirstArgument(IMethodSymbol method) => !Readers.IsMatch(method.Name) && (method.IsStatic
        ? method.ContainingType.Name is "Array" or "CollectionExtensions" or "MemoryExtensions"
        : method is { MethodKind: not MethodKind.Constructor, ContainingType.IsReferenceType: true }
            && method.ContainingType.SpecialType != SpecialType.System_String && method.Name is not ("MoveNext" or "Dispose"));

    /// <summary>Whether the method may keep or change an object that it's given, other than as its instance.</summary>
    public static bool MayKeepArguments(IMethodSymbol method) =>
        method.MethodKind != MethodKind.Constructor
            && method.ContainingType.Name is not ("Object" or "Monitor" or "ObjectDisposedException");
}
