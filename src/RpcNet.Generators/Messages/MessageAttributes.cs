using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Reads the attributes of PolyType, the two MessagePack libraries and data contracts.</summary>
internal static class MessageAttributes
{
    public const string Nerdbank = "Nerdbank.MessagePack";
    public const string DataContracts = "System.Runtime.Serialization";

    public static IEnumerable<AttributeData> All(ISymbol symbol, string containingNamespace, string name) =>
        symbol.GetAttributes().Where(a => Symbols.Is(a.AttributeClass, containingNamespace, name + "Attribute"));

    /// <summary>Finds an attribute on a symbol, or on a property that it overrides.</summary>
    public static AttributeData? Find(ISymbol? symbol, string containingNamespace, string name) => symbol is null
        ? null
        : All(symbol, containingNamespace, name).FirstOrDefault() ?? Find((symbol as IPropertySymbol)?.OverriddenProperty, containingNamespace, name);

    public static object? Named(this AttributeData? attribute, string name) =>
        attribute?.NamedArguments.FirstOrDefault(a => a.Key == name).Value.Value;

    public static object? Argument(this AttributeData? attribute, int index) =>
        attribute?.ConstructorArguments.ElementAtOrDefault(index) is { Kind: not TypedConstantKind.Array } argument ? argument.Value : null;

    /// <summary>The attribute with which the author includes or configures a member.</summary>
    public static AttributeData? Policy(ISymbol member) =>
        Find(member, "PolyType", "PropertyShape") ?? (IsInDataContract(member) ? Find(member, DataContracts, "DataMember") : null);

    public static bool IsLeftOut(ISymbol member) => IsIgnored(member) || (Policy(member) is null && IsInDataContract(member));

    /// <summary>Whether an attribute on the member itself leaves it out.</summary>
    public static bool IsIgnored(ISymbol member) =>
        Policy(member) is { } policy ? policy.Named("Ignore") is true : Find(member, DataContracts, "IgnoreDataMember") is not null;

    /// <summary>The name of an attribute that hides the member from another serializer.</summary>
    public static string? HiddenBy(ISymbol? member) =>
        member is null ? null : AllHiding(member).FirstOrDefault() ?? HiddenBy((member as IPropertySymbol)?.OverriddenProperty);

    /// <summary>The names of such attributes on the member itself.</summary>
    public static IEnumerable<string> AllHiding(ISymbol member)
    {
        var attributes = member.GetAttributes().Where(static a => a.AttributeClass?.Name switch
        {
            // The other conditions only omit default values. 1 is Always, and 4 is WhenWriting.
            "JsonIgnoreAttribute" => a.Named("Condition") is null or 1 or 4,
            "NonSerializedAttribute" or "XmlIgnoreAttribute" or "ProtoIgnoreAttribute" or "MemoryPackIgnoreAttribute" or "IgnoreMemberAttribute" => true,
            _ => false,
        });
        var names = attributes.Select(static a => a.AttributeClass!.Name.Replace("Attribute", ""));
        return member is IFieldSymbol field && Storage.HasNotSerializedFlag(field) ? names.Append("NonSerialized") : names;
    }

    /// <summary>Whether MessagePack-CSharp serializes the type. [GenerateShape] takes precedence over its attributes.</summary>
    public static bool IsOfMessagePackCSharp(INamedTypeSymbol type) =>
        (Find(type, "MessagePack", "MessagePackObject") ?? Find(type, "MessagePack", "Union") ?? Find(type, "MessagePack", "MessagePackFormatter")) is not null
        && Find(type, "PolyType", "GenerateShape") is null
        && !ShapeSource.IsShapeable(type);

    /// <summary>Whether the type is one of MessagePack-CSharp, or a container of .NET with nothing but such types and scalars.</summary>
    public static bool HoldsOnlyMessagePackCSharp(ITypeSymbol type)
    {
        var held = type is IArrayTypeSymbol array ? [array.ElementType] : (type as INamedTypeSymbol)?.TypeArguments ?? [];
        var others = held.Where(static t => !FrameworkTypes.IsScalar(Symbols.WithoutNullable(t).ToDisplayString(Symbols.Readable))).ToList();
        return FrameworkTypes.Contains(type) ? others.Count > 0 && others.All(HoldsOnlyMessagePackCSharp) : type is INamedTypeSymbol named && IsOfMessagePackCSharp(named);
    }

    public static bool IsCompilerGenerated(ISymbol symbol) =>
        symbol.IsImplicitlyDeclared || Find(symbol, "System.Runtime.CompilerServices", "CompilerGenerated") is not null;

    private static bool IsInDataContract(ISymbol member) => Find(member.ContainingType, DataContracts, "DataContract") is not null;
}
