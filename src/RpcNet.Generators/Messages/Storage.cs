using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Messages;

/// <summary>Finds the fields of a type, and which of them a property stands for.</summary>
internal static class Storage
{
    public static IEnumerable<INamedTypeSymbol> Hierarchy(ITypeSymbol type)
    {
        for (var t = type as INamedTypeSymbol; t is not null; t = t.BaseType)
        {
            yield return t;
        }
    }

    /// <summary>The instance fields, including those that the compiler adds, without those of .NET's own base classes.</summary>
    public static IEnumerable<IFieldSymbol> Fields(ITypeSymbol type) =>
        Hierarchy(type).Where(static t => !FrameworkTypes.Contains(t)).SelectMany(static t => t.GetMembers()).OfType<IFieldSymbol>().Where(static f => !f.IsStatic);

    /// <summary>The instance properties and fields that no derived class hides, beginning with the most derived class.</summary>
    public static IEnumerable<ISymbol> Members(INamedTypeSymbol type)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        return Hierarchy(type).SelectMany(static t => t.GetMembers())
            .Where(static m => m is IPropertySymbol { IsStatic: false, Parameters.Length: 0 } or IFieldSymbol { IsStatic: false, CanBeReferencedByName: true })
            .Where(m => names.Add(m.Name));
    }

    public static ITypeSymbol TypeOf(ISymbol member) => member is IPropertySymbol property ? property.Type : ((IFieldSymbol)member).Type;

    public static bool IsRequired(ISymbol member) => member is IPropertySymbol { IsRequired: true } or IFieldSymbol { IsRequired: true };

    /// <summary>Whether it's the property that the compiler adds for a record's parameter.</summary>
    public static bool IsPositional(ISymbol member) => member is IPropertySymbol { ContainingType.IsRecord: true }
        && (HasSource(member)
            ? member.DeclaringSyntaxReferences.Any(static r => r.GetSyntax().IsKind(SyntaxKind.Parameter))
            : member.ContainingType.InstanceConstructors.Any(c => c.Parameters.Any(p => p.Name == member.Name)));

    /// <summary>The name in the source: "Id" for the backing field of Id, "id" for a captured parameter.</summary>
    public static string NameOf(ISymbol member) =>
        member.Name[0] == '<' && member.Name.LastIndexOf('>') is > 1 and var end ? member.Name.Substring(1, end - 1) : member.Name;

    public static string BackingFieldName(ISymbol property) => $"<{property.Name}>k__BackingField";

    public static IFieldSymbol? BackingField(ISymbol property) =>
        property.ContainingType.GetMembers(BackingFieldName(property)).FirstOrDefault() as IFieldSymbol;

    /// <summary>The property of a backing field; otherwise the field.</summary>
    public static ISymbol Declaration(IFieldSymbol field) =>
        field.ContainingType.GetMembers(NameOf(field)).OfType<IPropertySymbol>().FirstOrDefault() ?? (ISymbol)field;

    public static IMethodSymbol? Getter(IPropertySymbol? property) => property is null ? null : property.GetMethod ?? Getter(property.OverriddenProperty);

    public static IMethodSymbol? Setter(IPropertySymbol? property) => property is null ? null : property.SetMethod ?? Setter(property.OverriddenProperty);

    public static bool HasSource(ISymbol symbol) => symbol.Locations.Any(static l => l.SourceTree is CSharpSyntaxTree);

    /// <summary>Whether the type comes from a reference assembly, which leaves out private members.</summary>
    public static bool IsStripped(ITypeSymbol type) =>
        MessageAttributes.Find(type.ContainingAssembly, "System.Runtime.CompilerServices", "ReferenceAssembly") is not null;

    public static bool IsAutomatic(IMethodSymbol? accessor) =>
        accessor is { IsAbstract: false } && (HasSource(accessor) ? Bodies.Of(accessor) is null : MessageAttributes.IsCompilerGenerated(accessor));

    /// <summary>The field that a getter returns, possibly as a view or copy. Without source, it's the field with the property's name.</summary>
    public static IFieldSymbol? Exposed(IPropertySymbol property)
    {
        if (Getter(property) is not { AssociatedSymbol: { } owner } getter)
        {
            return null;
        }

        if (IsAutomatic(getter) && BackingField(owner) is { } backing)
        {
            return backing;
        }

        var fields = Fields(owner.ContainingType);
        if (!HasSource(getter))
        {
            return fields.FirstOrDefault(f => Bare(NameOf(f)).Equals(property.Name, StringComparison.OrdinalIgnoreCase));
        }

        var name = Bodies.ReturnedName(getter);
        return (name == "field" ? BackingField(owner) : null) ?? fields.FirstOrDefault(f => NameOf(f) == name);
    }

    /// <summary>In metadata, [NonSerialized] is a flag and no attribute.</summary>
    public static bool HasNotSerializedFlag(IFieldSymbol field) =>
        field.OriginalDefinition.MetadataToken is not 0 and var token
        && field.ContainingModule.GetMetadata()?.GetMetadataReader() is { } reader
        && reader.GetFieldDefinition((FieldDefinitionHandle)MetadataTokens.Handle(token)).Attributes.HasFlag(FieldAttributes.NotSerialized);

    /// <summary>A name without the usual marks of a field.</summary>
    public static string Bare(string name) => (name.StartsWith("m_", StringComparison.Ordinal) ? name.Substring(2) : name).Trim('_', '@');
}
