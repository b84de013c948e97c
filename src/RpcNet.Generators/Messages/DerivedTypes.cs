using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the derived types that a base type names.</summary>
internal static class DerivedTypes
{
    private const string Json = "System.Text.Json.Serialization";

    public static bool AreNamed(ITypeSymbol type) => Attributes(type).Count > 0;

    /// <summary>Returns false if only PolyType can tell the cases.</summary>
    public static bool Parse(TypeTable types, MessageType type)
    {
        var attributes = Attributes(type.Symbol);
        if (attributes.Count == 0)
        {
            attributes = InlineAttributes(types, type.Symbol);
            type.HasInlineTags = attributes.Count > 0;
        }

        foreach (var attribute in attributes)
        {
            var declared = (INamedTypeSymbol)attribute.Argument(0)!;
            if (Close(types, declared, type.Symbol) is not { } derived)
            {
                type.Cases.Clear();
                type.NeedsShape = true;
                return false;
            }

            var name = attribute.Named("Name") as string ?? attribute.Argument(1) as string ?? DefaultName(declared, declared.ContainingType);
            var tag = (attribute.Named("Tag") ?? attribute.Argument(1)) is int number and >= 0 ? number : (int?)null;
            Add(type, new MessageCase(types.Get(derived), name, tag));
            type.ExceedsShape |= attribute.AttributeClass!.Name == "JsonDerivedTypeAttribute";
        }

        ParseFallback(types, type);
        return true;
    }

    /// <summary>Finds what a receiver makes of an unknown tag. The type's cases must be known.</summary>
    public static void ParseFallback(TypeTable types, MessageType type)
    {
        var isAttributed = type.Kind == MessageKind.Attributed;
        if (MessageAttributes.Find(type.Symbol, "RpcNet", "RpcFallbackType").Argument(0) is not INamedTypeSymbol declared)
        {
            // System.Text.Json can't create an abstract type either, and fails.
            var ignoresUnknown = MessageAttributes.Find(type.Symbol, Json, "JsonPolymorphic").Named("IgnoreUnrecognizedTypeDiscriminators") is true;
            if (ignoresUnknown && type.Cases.Count > 0 && !type.Symbol.IsAbstract && !isAttributed)
            {
                type.Fallback = type;
            }
        }
        else if (type.Cases.Count == 0)
        {
            type.UnsupportedReason = $"'{type.Name}' has [RpcFallbackType], but names no derived types";
        }
        else if (Close(types, declared, type.Symbol) is not { IsAbstract: false } symbol
            || (types.Get(symbol) != type && (AreNamed(symbol) || InlineAttributes(types, symbol).Count > 0)))
        {
            type.UnsupportedReason = $"its fallback type '{declared.Name}' must be an accessible type that derives from '{type.Name}', "
                + "isn't abstract, and names no derived types";
        }
        else if (KeysOf(symbol).Except(KeysOf(type.Symbol).Where(_ => type.Symbol.TypeKind == TypeKind.Class)).Min() is { } key)
        {
            type.UnsupportedReason = $"its fallback type '{declared.Name}' has the key {key}, which an unknown type may use for "
                + "another value. Remove that member, or move it to a base class that has the [RpcFallbackType]";
        }
        else
        {
            var fallback = type.Fallback = types.Get(symbol);
            var isListed = type.Cases.Any(c => c.Type == fallback);
            if (!isListed && isAttributed)
            {
                type.UnsupportedReason = $"its fallback type '{declared.Name}' needs a [Union] on '{type.Name}'";
            }
            else if (!isListed && fallback != type)
            {
                // A receiver may pass the value on.
                Add(type, new MessageCase(fallback, DefaultName(declared, declared.ContainingType), Tag: null));
            }
        }

        type.ExceedsShape |= type.Fallback is not null && !isAttributed;
    }

    /// <summary>The numbers that travel instead of names, with either library.</summary>
    private static IEnumerable<int?> KeysOf(ITypeSymbol type) =>
        Storage.Hierarchy(type).SelectMany(static t => t.GetMembers())
            .SelectMany(static m => MessageAttributes.All(m, MessageAttributes.Nerdbank, "Key").Concat(MessageAttributes.All(m, "MessagePack", "Key")))
            .Select(static a => a.Argument(0) as int?).Where(static key => key is not null);

    private static void Add(MessageType type, MessageCase added)
    {
        if (type.Cases.Any(c => c.Tag == added.Tag && (added.Tag is not null || c.Name == added.Name)))
        {
            type.UnsupportedReason = $"two of its derived types have the name or tag '{added.Tag ?? (object)added.Name}'";
        }

        type.Cases.Add(added);
    }

    /// <summary>Returns null if generated code can't use the type as a case.</summary>
    private static ITypeSymbol? Close(TypeTable types, INamedTypeSymbol declared, ITypeSymbol baseType)
    {
        var derived = Converters.Close(declared, baseType)!;
        return types.CanName(derived) && types.Compilation.HasImplicitConversion(derived, baseType) ? derived : null;
    }

    private static List<AttributeData> Attributes(ITypeSymbol type) =>
        new[]
        {
            MessageAttributes.All(type, "PolyType", "DerivedTypeShape"),
            MessageAttributes.All(type, MessageAttributes.DataContracts, "KnownType"),
            type.IsAbstract ? MessageAttributes.All(type, Json, "JsonDerivedType") : [],
        }
        .Select(static all => all.Where(static a => a.Argument(0) is INamedTypeSymbol).ToList())
        .FirstOrDefault(all => all.Count > 0 && type.IsReferenceType) ?? [];

    /// <summary>
    /// [JsonDerivedType] on a class that isn't abstract. Deployed peers read such a class as a plain map, so the tag travels within
    /// the map. An array of members with keys has no place for it.
    /// </summary>
    private static List<AttributeData> InlineAttributes(TypeTable types, ITypeSymbol type)
    {
        var usable = MessageAttributes.All(type, Json, "JsonDerivedType")
            .Where(a => a.Argument(0) is INamedTypeSymbol declared && Close(types, declared, type) is not null).ToList();
        var hasKeys = usable.Count > 0 && Storage.Hierarchy(type).SelectMany(static t => t.GetMembers())
            .Any(static m => MessageAttributes.Find(m, MessageAttributes.Nerdbank, "Key") is not null);
        return type.IsReferenceType && !hasKeys ? usable : [];
    }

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
