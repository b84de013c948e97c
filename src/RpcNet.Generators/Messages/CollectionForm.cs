using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>What a collection compares its keys with.</summary>
internal enum KeyComparison
{
    None,
    Hashed,
    Sorted,
}

/// <summary>How the receiver creates a collection.</summary>
/// <param name="Key">Null unless it's a dictionary.</param>
/// <param name="Element">The type of the items, or of a dictionary's values.</param>
/// <param name="Create">The body of a lambda over <c>items</c> and <c>comparer</c>. $T stands for the type, $A for the key and element types.</param>
/// <param name="Comparison">What <c>comparer</c> is.</param>
/// <param name="IsMutable">Whether items can be put into an existing instance.</param>
internal sealed record CollectionForm(ITypeSymbol? Key, ITypeSymbol Element, string Create, KeyComparison Comparison, bool IsMutable)
{
    private const string Generic = "global::System.Collections.Generic.";
    private const string Immutable = "global::System.Collections.Immutable.";
    private const string Frozen = "global::System.Collections.Frozen.";
    private const string List = "items.Into(new " + Generic + "List<$A>(items.Count))";
    private const string Set = "items.Into(new " + Generic + "HashSet<$A>(items.Count, comparer))";
    private const string Map = "items.Into(new " + Generic + "Dictionary<$A>(items.Count, comparer))";
    private const string Empty = "items.Into(new $T())";

    /// <summary>The constructor or Add method of the application that <see cref="Create"/> calls.</summary>
    public IMethodSymbol? Entry { get; init; }

    /// <summary>Returns null if the type isn't a collection that can be made from its items.</summary>
    public static CollectionForm? Of(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => new(null, array.ElementType, "items.ToArray()", KeyComparison.None, false),
        INamedTypeSymbol named => FrameworkTypes.Contains(named) ? OfFramework(named) : OfApplication(named),
        _ => null,
    };

    /// <summary>The T of the type's IEnumerable&lt;T&gt;.</summary>
    public static ITypeSymbol? ItemOf(ITypeSymbol type) =>
        type.SpecialType == SpecialType.System_String ? null : Interface(type, "IEnumerable", 1)?.TypeArguments[0];

    /// <summary>Whether both types are collections that look the same on the wire.</summary>
    public static bool AreAlike(ITypeSymbol first, ITypeSymbol second) =>
        Of(first) is { } a && Of(second) is { } b
        && SymbolEqualityComparer.Default.Equals(a.Key, b.Key) && SymbolEqualityComparer.Default.Equals(a.Element, b.Element)
        && FrameworkTypes.IsScalar(first.ToDisplayString(Symbols.Readable)) == FrameworkTypes.IsScalar(second.ToDisplayString(Symbols.Readable));

    /// <summary>Whether a sender can choose keys that take quadratic time, unless a codec sorts or checks them first.</summary>
    public static bool NeedsKeyCheck(ITypeSymbol type) => Storage.Hierarchy(type).Where(FrameworkTypes.Contains)
        .Any(t => t.Name == "SortedList" || (!FrameworkTypes.Contains(type) && OfFramework(t) is { Comparison: KeyComparison.Hashed }));

    private static CollectionForm? OfFramework(INamedTypeSymbol type)
    {
        const KeyComparison None = KeyComparison.None, Hashed = KeyComparison.Hashed, Sorted = KeyComparison.Sorted;
        var (create, comparison, isMutable) = (type.Arity == 0 ? "" : type.Name) switch
        {
            "List" or "IList" or "ICollection" => (List, None, true),
            "IEnumerable" or "IReadOnlyCollection" or "IReadOnlyList" => (List, None, false),
            "LinkedList" or "Collection" or "ObservableCollection" or "BindingList" or "Queue" or "Stack" or "ConcurrentQueue" or "ConcurrentStack"
                or "ConcurrentBag" => (Empty, None, true),
            "IProducerConsumerCollection" => ("items.Into(new global::System.Collections.Concurrent.ConcurrentQueue<$A>())", None, false),
            "Memory" or "ReadOnlyMemory" or "ArraySegment" or "ReadOnlyCollection" => ("new $T(items.ToArray())", None, false),
            "ReadOnlyObservableCollection" => ("new $T(new(items.ToArray()))", None, false),
            "ImmutableArray" => ("global::System.Runtime.InteropServices.ImmutableCollectionsMarshal.AsImmutableArray(items.ToArray())", None, false),
            "ImmutableList" or "IImmutableList" => (Immutable + "ImmutableList.CreateRange(items.ToArray())", None, false),
            "ImmutableQueue" or "IImmutableQueue" => (Immutable + "ImmutableQueue.CreateRange(items.ToArray())", None, false),
            "ImmutableStack" or "IImmutableStack" => (Immutable + "ImmutableStack.CreateRange(new " + Generic + "Stack<$A>(items.ToArray()))", None, false),
            "HashSet" or "ISet" => (Set, Hashed, true),
            "IReadOnlySet" => (Set, Hashed, false),
            "ReadOnlySet" => ($"new $T({Set})", Hashed, false),
            "FrozenSet" => ($"{Frozen}FrozenSet.ToFrozenSet({Set}, comparer)", Hashed, false),
            "ImmutableHashSet" or "IImmutableSet" => (Immutable + "ImmutableHashSet.CreateRange(comparer, items.ToArray())", Hashed, false),
            "Dictionary" or "IDictionary" => (Map, Hashed, true),
            "IReadOnlyDictionary" => (Map, Hashed, false),
            "ReadOnlyDictionary" => ($"new $T({Map})", Hashed, false),
            "FrozenDictionary" => ($"{Frozen}FrozenDictionary.ToFrozenDictionary({Map}, comparer)", Hashed, false),
            "ConcurrentDictionary" or "OrderedDictionary" => ("items.Into(new $T(comparer))", Hashed, true),
            "ImmutableDictionary" or "IImmutableDictionary" => (Immutable + "ImmutableDictionary.CreateRange(comparer, items.ToArray())", Hashed, false),
            "SortedSet" or "SortedDictionary" or "SortedList" => ("items.Into(new $T(comparer))", Sorted, true),
            "ImmutableSortedSet" or "ImmutableSortedDictionary" => ($"{Immutable}{type.Name}.CreateRange(comparer, items.ToArray())", Sorted, false),
            _ => ("", None, false),
        };
        return create.Length == 0 ? null : new(type.Arity == 2 ? type.TypeArguments[0] : null, type.TypeArguments.Last(), create, comparison, isMutable);
    }

    private static CollectionForm? OfApplication(INamedTypeSymbol type)
    {
        if (ItemOf(type) is not { } item)
        {
            return null;
        }

        var map = Interface(type, "IDictionary", 2) ?? Interface(type, "IReadOnlyDictionary", 2);
        var form = new CollectionForm(map?.TypeArguments[0], map?.TypeArguments[1] ?? item, Empty, KeyComparison.None, false);
        if (MessageAttributes.Find(type, "System.Runtime.CompilerServices", "CollectionBuilder") is not null)
        {
            return form with { Create = "[.. items.ToArray()]" };
        }

        if (type.IsAbstract || Storage.Hierarchy(type).SelectMany(static t => t.GetMembers()).Any(Storage.IsRequired))
        {
            return null;
        }

        var constructors = type.InstanceConstructors.Where(static c => c.DeclaredAccessibility == Accessibility.Public).ToList();
        if (constructors.Any(c => c.Parameters.All(static p => p.IsOptional) && !(type.IsValueType && c.IsImplicitlyDeclared)))
        {
            var adds = Storage.Hierarchy(type).SelectMany(static t => t.GetMembers("Add")).OfType<IMethodSymbol>()
                .Where(static m => m is { DeclaredAccessibility: Accessibility.Public, IsStatic: false })
                .Where(m => !SymbolEqualityComparer.Default.Equals(m.ReturnType, type))
                .ToList();
            var isCollection = Interface(type, "ICollection", 1) is not null && (adds.Count > 0 || constructors.Count == 1);
            if (type.IsReferenceType && (isCollection || Storage.Hierarchy(type).Any(static t => FrameworkTypes.Contains(t) && OfFramework(t) is { IsMutable: true })))
            {
                return form with { IsMutable = true };
            }

            ITypeSymbol[] expected = map is null ? [item] : [.. map.TypeArguments];
            if (adds.Find(
                m => m.Parameters.Select(static p => p.Type).SequenceEqual(expected, SymbolEqualityComparer.Default)) is { } entry)
            {
                var add = map is null ? "item" : "item.Key, item.Value";
                var create = $"{{ var all = new $T(); foreach (var item in items.ToArray()) all.Add({add}); return all; }}";
                return form with { Entry = entry, Create = create };
            }
        }

        var arguments = constructors.Where(static c => c.Parameters.Length > 0 && c.Parameters.Skip(1).All(static p => p.IsOptional))
            .Select(static c => c.Parameters[0].Type)
            .Where(t => FrameworkTypes.Contains(t) && SymbolEqualityComparer.Default.Equals(
                item, t is INamedTypeSymbol { Name: "ReadOnlySpan" } span ? span.TypeArguments[0] : ItemOf(t)));
        foreach (var argument in arguments)
        {
            form = form with { Entry = constructors.Find(c => ReferenceEquals(c.Parameters.FirstOrDefault()?.Type, argument)) };
            if (argument.Name is "ReadOnlySpan" or "IEnumerable")
            {
                return form with { Create = $"new $T(({argument.ToDisplayString(Symbols.Runtime)})items.ToArray())" };
            }

            if (Of(argument) is { } inner && inner.Key is null == map is null)
            {
                var name = argument.ToDisplayString(Symbols.Runtime);
                return form with { Create = $"new $T(({name}){inner.Create.Replace("$T", name)})", Comparison = inner.Comparison };
            }
        }

        return null;
    }

    private static INamedTypeSymbol? Interface(ITypeSymbol type, string name, int arity) =>
        type.AllInterfaces.Prepend(type as INamedTypeSymbol).FirstOrDefault(i => Symbols.Is(i, "System.Collections.Generic", name, arity));
}
