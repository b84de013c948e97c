using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>Recognizes System.IO.Stream in a signature. It travels as a stream of chunks.</summary>
internal static class ByteStreams
{
    public const string Chunk = "global::RpcNet.RpcStreamChunk";

    public static bool Is(ITypeSymbol? type) => Symbols.Is(type, "System.IO", "Stream");

    /// <summary>The type that a descriptor has for a parameter or result.</summary>
    public static string PayloadType(ITypeSymbol type) => Is(type) ? Chunk : type.ToDisplayString(Symbols.Full);

    /// <summary>A subclass that the author has given a shape is a message, for a converter of their own.</summary>
    public static bool IsSubclass(ITypeSymbol type, Compilation compilation) =>
        Derives(type.BaseType)
        && Symbols.Attribute(type, Symbols.GenerateShape) is null
        && !Symbols.Types(compilation.Assembly).SelectMany(static t => t.GetAttributes()).Any(a =>
            a.AttributeClass is { Name: "GenerateShapeForAttribute" } witness
            && SymbolEqualityComparer.Default.Equals(type, witness.TypeArguments.FirstOrDefault() ?? a.ConstructorArguments.FirstOrDefault().Value as ISymbol));

    private static bool Derives(ITypeSymbol? type) => type is not null && (Is(type) || Derives(type.BaseType));
}
