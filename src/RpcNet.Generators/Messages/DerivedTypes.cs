using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the derived types that a base type names.</summary>
internal static class DerivedTypes
{
    public static bool AreNamed(ITypeSymbol type) => Attributes(type).Count > 0;

    /// <summary>Returns false if only PolyType can tell the cases.</summary>
    public static bool Parse(TypeTable types, MessageType type)
    {
        foreach (var attribute in Attributes(type.Symbol))
        {
            var declared = (INamedTypeSymbol)attribute.Argument(0)!;
            var derived = Converters.Close(declared, type.Symbol)!;
            if (!types.CanName(derived) || !types.Compilation.HasImplicitConversion(derived, type.Symbol))
            {
                type.Cases.Clear();
                type.NeedsShape = true;
                return false;
            }

            var name = attribute.Named("Name") as string ?? attribute.Argument(1) as string ?? DefaultName(declared, declared.ContainingType);
            var tag = (attribute.Named("Tag") ?? attribute.Argument(1)) is int number and >= 0 ? number : (int?)null;
            if (type.Cases.Any(c => c.Tag == tag && (tag is not null || c.Name == name)))
            {
                type.UnsupportedReason = $"two of its derived types have the name or tag '{tag ?? (object)name}'";
            }

            type.Cases.Add(new MessageCase(types.Get(derived), name, tag));
            type.ExceedsShape |= attribute.AttributeClass!.Name == "JsonDerivedTypeAttribute";
        }

        return true;
    }

    /// <summary>[JsonDerivedType] counts only on an abstract type. Any other type has a format without it, which deployed peers use.</summary>
    private static List<AttributeData> Attributes(ITypeSymbol type) =>
        new[]
        {
            MessageAttributes.All(type, "PolyType", "DerivedTypeShape"),
            MessageAttributes.All(type, MessageAttributes.DataContracts, "KnownType"),
            type.IsAbstract ? MessageAttributes.All(type, "System.Text.Json.Serialization", "JsonDerivedType") : [],
        }
        .Select(static all => all.Where(static a => a.Argument(0) is INamedTypeSymbol).ToList())
        .FirstOrDefault(all => all.Count > 0 && type.IsReferenceType) ?? [];

    /// <summary>The name that PolyType gives a case, such as "Added_Int32".</summary>
    private static string DefaultName(ITypeSymbol type, INamedTypeSymbol? scope)
    {
        if (type is IArrayTypeSymbol array)
        {
            return $"Array{(array.Rank > 1 ? $"{array.Rank}D" : "")}_{DefaultName(array.ElementType, scope)}";
        }

        if (type is not INamedTypeSymbol { TypeKind: not TypeKind.Error } named)
        {
            return type.Name;
        }

        var outer = named.ContainingType is { } containing && !SymbolEqualityComparer.Default.Equals(containing, scope) ? DefaultName(containing, scope) + "_" : "";
        return outer + string.Join("_", named.TypeArguments.Select(t => DefaultName(t, scope)).Prepend(named.Name));
    }
}
