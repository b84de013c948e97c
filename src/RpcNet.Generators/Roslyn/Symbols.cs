using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Roslyn;

/// <summary>Helpers for Roslyn's symbols: recognizes types by name and formats them as C#.</summary>
internal static class Symbols
{
    public const string RpcService = "RpcNet.RpcServiceAttribute";
    public const string RpcMethod = "RpcNet.RpcMethodAttribute";
    public const string RpcAffinityKey = "RpcNet.RpcAffinityKeyAttribute";
    public const string RpcResume = "RpcNet.RpcResumeAttribute";
    public const string GenerateShape = "PolyType.GenerateShapeAttribute";
    public const string GenerateShapeFor = "PolyType.GenerateShapeForAttribute";
    public const string GenerateShapeForOfT = "PolyType.GenerateShapeForAttribute`1";

    public static readonly SymbolDisplayFormat Full = SymbolDisplayFormat.FullyQualifiedFormat.AddMiscellaneousOptions(
        SymbolDisplayMiscellaneousOptions.IncludeNullableReferenceTypeModifier);

    /// <summary>Type names without nullable annotations and tuple names, which aren't part of the wire format.</summary>
    public static readonly SymbolDisplayFormat Readable = new(
        typeQualificationStyle: SymbolDisplayTypeQualificationStyle.NameAndContainingTypesAndNamespaces,
        genericsOptions: SymbolDisplayGenericsOptions.IncludeTypeParameters,
        miscellaneousOptions: SymbolDisplayMiscellaneousOptions.UseSpecialTypes
            | SymbolDisplayMiscellaneousOptions.EscapeKeywordIdentifiers
            | SymbolDisplayMiscellaneousOptions.ExpandValueTuple);

    /// <summary>A type as the runtime sees it, for generated code: without nullable annotations and names of tuple elements.</summary>
    public static readonly SymbolDisplayFormat Runtime = Readable.WithGlobalNamespaceStyle(SymbolDisplayGlobalNamespaceStyle.Included);

    /// <summary>The type arguments, after those of the containing types.</summary>
    public static IEnumerable<ITypeSymbol> AllTypeArguments(INamedTypeSymbol? type) =>
        type is null ? [] : AllTypeArguments(type.ContainingType).Concat(type.TypeArguments);

    public static ITypeSymbol WithoutNullable(ITypeSymbol type) =>
        type.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T ? ((INamedTypeSymbol)type).TypeArguments[0] : type;

    public static string Escape(string identifier) =>
        SyntaxFacts.GetKeywordKind(identifier) == SyntaxKind.None ? identifier : "@" + identifier;

    public static bool Is(ITypeSymbol? type, string containingNamespace, string name, int arity = 0) =>
        type is INamedTypeSymbol named
        && named.Arity == arity
        && named.Name == name
        && named.ContainingType is null
        && named.ContainingNamespace.ToDisplayString() == containingNamespace;

    /// <summary>Whether the project references the package RpcNet.Serialization.MessagePack.</summary>
    public static bool HasMessagePackCSharp(Compilation compilation) =>
        compilation.GetTypeByMetadataName("RpcNet.Serialization.MessagePackCSharpRpcSerializer") is not null;

    /// <summary>Whether the type is a reference type declared without "?", with nullable annotations enabled.</summary>
    public static bool IsNonNullable(ITypeSymbol type) => type is { IsReferenceType: true, NullableAnnotation: NullableAnnotation.NotAnnotated };

    public static bool IsCancellationToken(ITypeSymbol type) => Is(type, "System.Threading", "CancellationToken");

    public static bool IsAsyncEnumerable(ITypeSymbol type) => Is(type, "System.Collections.Generic", "IAsyncEnumerable", 1);

    public static AttributeData? Attribute(ISymbol symbol, string fullName) =>
        symbol.GetAttributes().FirstOrDefault(a => a.AttributeClass?.ToDisplayString() == fullName);

    /// <summary>Whether the type and the types that contain it are public or internal, so that generated code can use it.</summary>
    public static bool IsAccessible(INamedTypeSymbol type) => SelfAndContainers(type).All(static t =>
        !t.IsFileLocal && t.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal or Accessibility.ProtectedOrInternal);

    public static bool IsPublic(INamedTypeSymbol type) =>
        SelfAndContainers(type).All(static t => t.DeclaredAccessibility == Accessibility.Public);

    public static bool IsGeneric(INamedTypeSymbol type) => SelfAndContainers(type).Any(static t => t.Arity > 0);

    /// <summary>All types of an assembly, including nested ones.</summary>
    public static IEnumerable<INamedTypeSymbol> Types(IAssemblySymbol assembly)
    {
        return Within(assembly.GlobalNamespace);

        static IEnumerable<INamedTypeSymbol> Within(INamespaceOrTypeSymbol container) =>
            container.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(m =>
                m is INamedTypeSymbol type ? Within(type).Prepend(type) : Within(m));
    }

    public static bool References(IAssemblySymbol assembly, string other) =>
        assembly.Modules.First().ReferencedAssemblies.Any(r => r.Name == other);

    public static Location LocationOf(ISymbol symbol) =>
        symbol.Locations.FirstOrDefault(l => l.IsInSource) ?? Location.None;

    public static IEnumerable<INamedTypeSymbol> SelfAndContainers(INamedTypeSymbol? type) =>
        type is null ? [] : SelfAndContainers(type.ContainingType).Prepend(type);
}
