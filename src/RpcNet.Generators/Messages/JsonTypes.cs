using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Judges from declarations what System.Text.Json does with a type. The sender also tries each value.</summary>
internal static class JsonTypes
{
    public const string Namespace = "System.Text.Json.Serialization";

    /// <summary>Ends the search in a generic type with a member of an ever longer type.</summary>
    private const int MaxTypes = 2000;

    /// <summary>Whether [RpcJson] alone is good advice for a type.</summary>
    public static bool CanTravel(TypeTable types, ITypeSymbol type) =>
        types.CanName(type) && !FrameworkTypes.Contains(type) && FindProblem(type) is null;

    public static void Parse(MessageType type, INamedTypeSymbol? context)
    {
        type.Kind = MessageKind.Json;
        type.JsonContext = context;
        type.ExceedsShape = true;
        var hasConverters = OptionsOf(type)?.NamedArguments.Any(static a => a.Key == "Converters") == true;
        if (!hasConverters && FindProblem(type.Symbol) is { } problem)
        {
            var loss = MessageLoss.OfMember(type.Symbol, $"System.Text.Json {problem.Text}. {problem.Advice}");
            type.Losses.Add(problem.Proof is null ? loss.Suspected() : loss with { Proof = problem.Proof });
        }
    }

    public static AttributeData? OptionsOf(MessageType type) => Find(type.JsonContext, "JsonSourceGenerationOptions");

    /// <summary>The type's own converter, if it can be created without reflection. A factory usually needs reflection.</summary>
    public static INamedTypeSymbol? ConverterOf(TypeTable types, ITypeSymbol type) =>
        Find(type, "JsonConverter").Argument(0) is INamedTypeSymbol converter && types.CanCreate(converter)
        && Storage.Hierarchy(converter).Any(static t => Symbols.Is(t, Namespace, "JsonConverter", 1)) ? converter : null;

    private static AttributeData? Find(ISymbol? symbol, string name) => MessageAttributes.Find(symbol, Namespace, name);

    public static bool HasConverter(ISymbol symbol) => symbol.GetAttributes()
        .SelectMany(static a => Storage.Hierarchy(a.AttributeClass!)).Any(static t => Symbols.Is(t, Namespace, "JsonConverterAttribute"));

    private static bool IsIgnored(ISymbol member) => Find(member, "JsonIgnore") is { } ignore && ignore.Named("Condition") is null or 1;

    private static bool IsOpen(ISymbol? accessor, ISymbol member) =>
        accessor is not null && (accessor.DeclaredAccessibility == Accessibility.Public || Find(member, "JsonInclude") is not null);

    private static Problem? FindProblem(ITypeSymbol root)
    {
        List<ITypeSymbol> open = [root];
        var seen = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        Problem? problem = null;
        for (var i = 0; i < open.Count && seen.Count < MaxTypes && problem is null; i++)
        {
            var type = Symbols.WithoutNullable(open[i]);
            var isNew = seen.Add(type);
            problem = isNew && !HasConverter(type) ? Check(type, open) : null;
        }

        return problem;
    }

    /// <summary>Checks one type, and adds the types within it to <paramref name="open"/>.</summary>
    private static Problem? Check(ITypeSymbol type, List<ITypeSymbol> open)
    {
        var name = type.ToDisplayString(Symbols.Readable);
        if (type.TypeKind is TypeKind.Enum or TypeKind.Dynamic or TypeKind.TypeParameter || name == "object" || FrameworkTypes.IsJson(name)
            || (FrameworkTypes.IsScalar(name) && type.ContainingNamespace?.Name is "System" or null))
        {
            return null;
        }

        if (type.Name == "Complex" && FrameworkTypes.Contains(type))
        {
            return new($"reads '{name}' as zero", static _ => true);
        }

        if (type.IsUnion)
        {
            return CheckUnion(type, open);
        }

        if (CollectionForm.ItemOf(type) is { } item)
        {
            open.Add(item);
            var isCreated = CollectionForm.Of(type) is { } form && (form.IsMutable || FrameworkTypes.Contains(type));
            var fieldsForItems = type.BaseType?.BaseType is null ? 1 : 0;
            return isCreated && Storage.Fields(type).Count() <= fieldsForItems ? null : new($"can't restore '{name}'");
        }

        var derived = MessageAttributes.All(type, Namespace, "JsonDerivedType").Select(static a => a.Argument(0)).OfType<ITypeSymbol>();
        open.AddRange(derived);
        return type.IsAbstract && derived.Any() ? null
            : type is INamedTypeSymbol { IsAbstract: false } named
                && Storage.Hierarchy(type).Where(FrameworkTypes.Contains).All(FrameworkTypes.IsTransparent)
                && ConstructorOf(named) is { } constructor ? CheckMembers(named, constructor, open)
            : new($"can't create '{name}'");
    }

    /// <summary>Without a classifier, System.Text.Json tells the cases apart only by the kind of their JSON value.</summary>
    private static Problem? CheckUnion(ITypeSymbol union, List<ITypeSymbol> open)
    {
        open.AddRange(union.UnionCaseTypes);
        var objects = union.UnionCaseTypes.Count(static c =>
            c.TypeKind != TypeKind.Enum && !FrameworkTypes.Contains(c) && !HasConverter(c) && CollectionForm.ItemOf(c) is null);
        return objects > 1 && Find(union, "JsonUnion") is null
            ? new($"can't tell the cases of '{union.Name}' apart")
            {
                Advice = "Add [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))] to the union",
            }
            : null;
    }

    private static IMethodSymbol? ConstructorOf(INamedTypeSymbol type)
    {
        var visible = type.InstanceConstructors.Where(static c => c.DeclaredAccessibility == Accessibility.Public).ToList();
        return type.InstanceConstructors.FirstOrDefault(static c => Find(c, "JsonConstructor") is not null)
            ?? visible.Find(c => visible.Count == 1 || c.Parameters.IsEmpty);
    }

    private static Problem? CheckMembers(INamedTypeSymbol type, IMethodSymbol constructor, List<ITypeSymbol> open)
    {
        var parameters = new HashSet<string>(constructor.Parameters.Select(static p => p.Name), StringComparer.OrdinalIgnoreCase);
        var written = Storage.Members(type).Where(static m => IsOpen(m, m) && !IsIgnored(m)).ToList();
        var read = written.FindAll(m =>
            parameters.Contains(m.Name) || m is IFieldSymbol { IsReadOnly: false } || IsOpen(Storage.Setter(m as IPropertySymbol), m));
        open.AddRange((FrameworkTypes.Contains(type) ? written : read).Where(static m => !HasConverter(m)).Select(Storage.TypeOf));

        var known = read.Concat(Storage.Members(type).Where(IsIgnored)).Select(static m => m is IPropertySymbol p ? Storage.Exposed(p) : m);
        var lost = Storage.Fields(type).Except(known, SymbolEqualityComparer.Default).OfType<IFieldSymbol>().ToList();
        var secret = written.Find(static m => MessageAttributes.HiddenBy(m) is not null || MessageAttributes.IsLeftOut(m));
        return !parameters.IsSubsetOf(written.Select(static m => m.Name)) ? new($"can't call the constructor of '{type.Name}'")
            : secret is not null ? new($"sends '{type.Name}.{secret.Name}', which is hidden from other serializers", static _ => true)
            : lost.Count > 0 ? new($"doesn't restore '{type.Name}.{Storage.NameOf(lost[0])}'", LosesState)
            : null;

        bool LosesState(TypeTable types) => lost.Exists(new LossProof(types, type, IsReceived).IsLost);

        bool IsReceived(ISymbol symbol) => symbol is IParameterSymbol || SymbolEqualityComparer.Default.Equals(symbol, constructor)
            || read.Contains((symbol as IMethodSymbol)?.AssociatedSymbol, SymbolEqualityComparer.Default);
    }

    /// <param name="Text">What System.Text.Json does wrong.</param>
    /// <param name="Proof">Null if the call fails instead of losing something.</param>
    private sealed record Problem(string Text, Func<TypeTable, bool>? Proof = null)
    {
        public string Advice { get; init; } =
            "List the type in a JsonSerializerContext whose [JsonSourceGenerationOptions] name a converter";
    }
}
