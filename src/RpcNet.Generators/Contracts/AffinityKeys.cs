using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>Reads [RpcAffinityKey]. It allows only types whose equal values have the same text in every process and culture.</summary>
internal static class AffinityKeys
{
    /// <summary>Returns the C# that follows the argument to give its key; null without the attribute or with a problem.</summary>
    public static string? Parse(IMethodSymbol method, IParameterSymbol parameter, out string? problem)
    {
        problem = null;
        if (Symbols.Attribute(parameter, Symbols.RpcAffinityKey) is not { } attribute)
        {
            return null;
        }

        var name = attribute.ConstructorArguments.FirstOrDefault().Value as string;
        var type = name is null ? parameter.Type : FindMember(Symbols.WithoutNullable(parameter.Type), name);
        var format = type is null ? null : Format(type);
        var isSecond = method.Parameters.Take(parameter.Ordinal).Any(static p => Symbols.Attribute(p, Symbols.RpcAffinityKey) is not null);
        problem = isSecond ? "another parameter has it too"
            : ByteStreams.Is(parameter.Type) ? "a stream can't be a key"
            : type is null ? $"its type has no public property or field '{name}'"
            : format is null ? "a key must be a string, an integer, an enum or a Guid. Name a member that is one: [RpcAffinityKey(\"Id\")]"
            : null;
        return problem is not null ? null : name is null ? format : Dot(parameter.Type) + Symbols.Escape(name) + format;
    }

    private static string? Format(ITypeSymbol type) => Symbols.WithoutNullable(type) switch
    {
        { SpecialType: SpecialType.System_String } => "",
        { SpecialType: >= SpecialType.System_SByte and <= SpecialType.System_UInt64 } =>
            $"{Dot(type)}ToString(global::System.Globalization.CultureInfo.InvariantCulture)",
        { TypeKind: TypeKind.Enum } => $"{Dot(type)}ToString(\"X\")",
        var other => Symbols.Is(other, "System", "Guid") ? $"{Dot(type)}ToString()" : null,
    };

    private static string Dot(ITypeSymbol type) =>
        type.IsReferenceType || type.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T ? "?." : ".";

    private static ITypeSymbol? FindMember(ITypeSymbol? type, string name) => type?.GetMembers(name).FirstOrDefault() switch
    {
        IPropertySymbol { IsStatic: false, GetMethod.DeclaredAccessibility: Accessibility.Public } property => property.Type,
        IFieldSymbol { IsStatic: false, DeclaredAccessibility: Accessibility.Public } field => field.Type,
        null when type is not null => FindMember(type.BaseType, name),
        _ => null,
    };
}
