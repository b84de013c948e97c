using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>C# expressions for the shape provider that PolyType generates in an assembly.</summary>
internal static class ShapeSource
{
    /// <summary>For a type with [GenerateShape]; empty if the generated code can't access its shape.</summary>
    public static string? OfShape(INamedTypeSymbol type) =>
        NeedsNoShapes(type.ContainingAssembly) ? null : IsUsable(type) ? OfShapeable(type) : "";

    /// <summary>For a witness class with [GenerateShapeFor].</summary>
    public static string? OfWitness(INamedTypeSymbol type) =>
        IsUsable(type) && !type.IsStatic
            ? $"{type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat)}.GeneratedTypeShapeProvider"
            : "";

    /// <summary>For a message type of another assembly; null if the type has no shape there.</summary>
    public static string? OfForeign(ITypeSymbol type, Compilation compilation) =>
        type is INamedTypeSymbol { Arity: 0 } named
        && !SymbolEqualityComparer.Default.Equals(named.ContainingAssembly, compilation.Assembly)
        && IsShapeable(named) && !NeedsNoShapes(named.ContainingAssembly)
        && compilation.IsSymbolAccessibleWithin(named, compilation.Assembly)
            ? OfShapeable(named)
            : null;

    /// <summary>Whether a referenced assembly has generated shapes, which the application could serialize without a contract.</summary>
    /// <remarks>False if the project couldn't compile the file that keeps them.</remarks>
    public static bool AreReferenced(Compilation compilation) =>
        compilation is CSharpCompilation { LanguageVersion: >= LanguageVersion.CSharp11 }
        && compilation.GetTypeByMetadataName("RpcNet.Messages.MessageCodecs") is not null
        && compilation.SourceModule.ReferencedAssemblySymbols.Any(static assembly => !NeedsNoShapes(assembly)
            && assembly.GlobalNamespace.GetMembers("PolyType").Any(static n => n.GetMembers("SourceGenerator").Any()));

    /// <summary>Whether the assembly's shapes are private, or only for types that also have a codec.</summary>
    private static bool NeedsNoShapes(IAssemblySymbol assembly) =>
        assembly.Name is "PolyType" or "Nerdbank.MessagePack" or "RpcNet.Abstractions" or "RpcNet.Cluster";

    public static bool IsShapeable(INamedTypeSymbol type) =>
        type.Interfaces.Any(i => Symbols.Is(i, "PolyType", "IShapeable", 1)
            && SymbolEqualityComparer.Default.Equals(i.TypeArguments[0], type));

    private static string OfShapeable(INamedTypeSymbol type) =>
        "global::PolyType.Abstractions.TypeShapeResolver.Resolve<"
        + $"{type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat)}>().Provider";

    private static bool IsUsable(INamedTypeSymbol type)
    {
        if (Symbols.IsGeneric(type) || !Symbols.IsAccessible(type))
        {
            return false;
        }

        return Symbols.SelfAndContainers(type).All(static t => t.DeclaringSyntaxReferences.Any(static r =>
            r.GetSyntax() is TypeDeclarationSyntax declaration && declaration.Modifiers.Any(SyntaxKind.PartialKeyword)));
    }
}
