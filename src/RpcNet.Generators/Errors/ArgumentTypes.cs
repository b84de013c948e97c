using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>A type that validation reads by reflection.</summary>
/// <param name="Type">Fully qualified.</param>
/// <param name="NeedsMethods">Whether it reads the methods instead of the data.</param>
internal sealed record KeptType(string Type, bool NeedsMethods);

/// <summary>
/// Finds the types that a trimmed application must keep to validate a contract's arguments. These are more than those that travel: base
/// classes and interfaces can have rules, and so can the members of a type with a converter. Validation refuses a type that is missing here.
/// </summary>
internal static class ArgumentTypes
{
    /// <summary>Ends the search in types such as Node&lt;T&gt; with a member of Node&lt;List&lt;T&gt;&gt;.</summary>
    private const int MaxNesting = 6;

    public static EquatableArray<KeptType> Of(INamedTypeSymbol contract, Compilation compilation)
    {
        var interfaces = contract.AllInterfaces.Insert(0, contract);
        var kept = interfaces.Select(static i => new KeptType(NameOf(i), NeedsMethods: true)).ToList();
        var seen = new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default);
        var open = new Queue<ITypeSymbol>(interfaces.SelectMany(static i => i.GetMembers()).OfType<IMethodSymbol>()
            .Where(static m => m.IsAbstract).SelectMany(static m => m.Parameters).Select(static p => p.Type));
        while (open.Count > 0)
        {
            var type = open.Dequeue();
            if (type.SpecialType != SpecialType.None || !seen.Add(type) || !CanName(type, MaxNesting) || !compilation.IsSymbolAccessibleWithin(type, compilation.Assembly))
            {
                continue;
            }

            if (type is INamedTypeSymbol { TypeKind: TypeKind.Class or TypeKind.Struct or TypeKind.Interface } named
                && (!IsOfTheFramework(named) || (named.IsGenericType && named.TypeKind != TypeKind.Interface)))
            {
                kept.Add(new(NameOf(type), NeedsMethods: Symbols.Is(type, "System", "Memory", 1) || Symbols.Is(type, "System", "ReadOnlyMemory", 1)));
            }

            // Validation never reads protobuf's descriptors, and keeping their fields is a warning of the trimmer.
            foreach (var next in Next(type).Where(static t => !Symbols.Is(t, "Google.Protobuf.Reflection", "MessageDescriptor")))
            {
                open.Enqueue(next);
            }
        }

        return new(kept);
    }

    /// <summary>The name for <c>typeof</c>.</summary>
    public static string NameOf(ITypeSymbol type) => type.TypeKind == TypeKind.Dynamic ? "object" : type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static bool IsOfTheFramework(ITypeSymbol type)
    {
        var outermost = type.ContainingNamespace;
        while (outermost is { ContainingNamespace.IsGlobalNamespace: false })
        {
            outermost = outermost.ContainingNamespace;
        }

        return outermost?.Name == "System";
    }

    public static bool IsIgnored(ISymbol member) => member.GetAttributes().Any(static a => a.AttributeClass?.Name == "IgnoreDataMemberAttribute"
        || (a.AttributeClass?.Name == "PropertyShapeAttribute" && a.NamedArguments.Any(static n => n is { Key: "Ignore", Value.Value: true })));

    private static bool CanName(ITypeSymbol type, int nesting) => nesting > 0 && type switch
    {
        IArrayTypeSymbol array => CanName(array.ElementType, nesting - 1),
        INamedTypeSymbol { TypeKind: not TypeKind.Error, IsRefLikeType: false, IsFileLocal: false } named => named.TypeArguments.All(a => CanName(a, nesting - 1))
            && !named.GetAttributes().Any(static a => a.AttributeClass?.Name == "ObsoleteAttribute" && a.ConstructorArguments.Any(static isError => isError.Value is true)),
        _ => false,
    };

    private static IEnumerable<ITypeSymbol> Next(ITypeSymbol type)
    {
        if (type is not INamedTypeSymbol named)
        {
            return [((IArrayTypeSymbol)type).ElementType];
        }

        var elements = named.AllInterfaces.Where(static i => i.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T);
        if (IsOfTheFramework(named))
        {
            return named.TypeArguments.Concat(elements);
        }

        var members = named.GetMembers().Where(static m => !m.IsStatic && !IsIgnored(m) && (m.DeclaredAccessibility == Accessibility.Public || !m.GetAttributes().IsEmpty))
            .Select(static m => m is IPropertySymbol { IsIndexer: false } property ? property.Type : (m as IFieldSymbol)?.Type);
        var derived = named.GetAttributes()
            .Where(static a => a.AttributeClass?.Name is "DerivedTypeShapeAttribute" or "KnownTypeAttribute" or "UnionAttribute" or "JsonDerivedTypeAttribute")
            .SelectMany(static a => a.ConstructorArguments).Where(static a => a.Kind == TypedConstantKind.Type)
            .Select(a => a.Value is INamedTypeSymbol declared ? Converters.Close(declared, named) : null);
        var interfaces = named.AllInterfaces.Where(static i => !IsOfTheFramework(i) && i.GetMembers().Any(static m => m is IPropertySymbol));
        return members.Concat(elements).Concat(derived).Concat(interfaces).Append(named.BaseType).OfType<ITypeSymbol>();
    }
}
