using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds derived types that would travel as their base type. Safe for concurrent use.</summary>
internal sealed class DerivedTypeCheck(Compilation compilation)
{
    private readonly ConcurrentDictionary<IAssemblySymbol, ILookup<ISymbol, INamedTypeSymbol>> _derived = new(SymbolEqualityComparer.Default);

    /// <summary>Looks in this project and in the assembly of the base type.</summary>
    public void Check(MessageType type, Payload payload, Action<Diagnostic> report)
    {
        if (type.Symbol.IsSealed || FrameworkTypes.Contains(type.Symbol))
        {
            return;
        }

        var candidates = new[] { compilation.Assembly, type.Symbol.ContainingAssembly }.Distinct<IAssemblySymbol>(SymbolEqualityComparer.Default)
            .SelectMany(a => _derived.GetOrAdd(a, ByBase)[type.Symbol.OriginalDefinition]);
        foreach (var derived in candidates)
        {
            Check(derived, type, payload, report);
        }
    }

    /// <summary>Returns whether it has reported the derived type.</summary>
    public static bool Check(INamedTypeSymbol derived, MessageType type, Payload payload, Action<Diagnostic> report)
    {
        var name = derived.ToDisplayString(Symbols.Readable);
        var isLost = type is { Kind: MessageKind.Object or MessageKind.Attributed, Converter: null }
            && !MessageType.Reach([type], static t => t.Cases.Select(static c => c.Type)).Any(t => t.Symbol.OriginalDefinition.ToDisplayString(Symbols.Readable) == name);
        if (isLost)
        {
            var attribute = type.Kind == MessageKind.Attributed ? "Union" : "DerivedTypeShape";
            report(Diagnostic.Create(Rules.UnknownDerivedType, payload.Place, name, type.Name, payload.Method, attribute));
        }

        return isLost;
    }

    private static ILookup<ISymbol, INamedTypeSymbol> ByBase(IAssemblySymbol assembly) => Symbols.Types(assembly)
        .Where(static t => t is { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false })
        .SelectMany(static t => Storage.Hierarchy(t).Skip(1).Concat(t.AllInterfaces).Select(b => (Base: (ISymbol)b.OriginalDefinition, Type: t)))
        .ToLookup(static p => p.Base, static p => p.Type, SymbolEqualityComparer.Default);
}
