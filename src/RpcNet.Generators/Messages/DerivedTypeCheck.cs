using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds derived types that would travel as their base type.</summary>
internal sealed class DerivedTypeCheck(Compilation compilation)
{
    private readonly Dictionary<IAssemblySymbol, ILookup<ISymbol, INamedTypeSymbol>> _derived = new(SymbolEqualityComparer.Default);

    /// <summary>Looks in this project, in the assembly of the base type, and in the references that use that assembly.</summary>
    public IEnumerable<MessageLoss> Check(MessageType type, Payload payload)
    {
        if (type.Symbol.IsSealed || FrameworkTypes.Contains(type.Symbol))
        {
            return [];
        }

        var home = type.Symbol.ContainingAssembly;
        if (!_derived.TryGetValue(home, out var byBase))
        {
            var users = compilation.SourceModule.ReferencedAssemblySymbols.Where(a => Symbols.References(a, home.Name));
            byBase = ByBase(users.Concat([compilation.Assembly, home]).Distinct<IAssemblySymbol>(SymbolEqualityComparer.Default));
            _derived[home] = byBase;
        }

        return byBase[type.Symbol.OriginalDefinition].Select(derived => Check(derived, type, payload)).OfType<MessageLoss>();
    }

    /// <summary>Returns null if the derived type travels, or can't be a value of the message's type.</summary>
    public static MessageLoss? Check(INamedTypeSymbol derived, MessageType type, Payload payload)
    {
        var name = derived.ToDisplayString(Symbols.Readable);
        var isLost = type is { Kind: MessageKind.Object or MessageKind.Attributed, Converter: null }
            && Storage.Hierarchy(derived).Concat(derived.AllInterfaces).Any(b => CanBe(b, type.Symbol))
            && !MessageType.Reach([type], static t => t.Cases.Select(static c => c.Type))
                .Any(t => t.Symbol.OriginalDefinition.ToDisplayString(Symbols.Readable) == name);
        var attribute = type.Kind == MessageKind.Attributed ? "Union" : "DerivedTypeShape";
        var cause = type.Symbol.OriginalDefinition.ToDisplayString(Symbols.Readable);
        return isLost ? new(Rules.UnknownDerivedType, derived, cause) { OfMethod = [type.Name, payload.Method, attribute] } : null;
    }

    /// <summary>Whether some type arguments for the derived type make its base type the message's.</summary>
    private static bool CanBe(ITypeSymbol declared, ITypeSymbol message) => (declared, message) switch
    {
        (ITypeParameterSymbol, _) => true,
        (IArrayTypeSymbol a, IArrayTypeSymbol b) => CanBe(a.ElementType, b.ElementType),
        (INamedTypeSymbol a, INamedTypeSymbol b) => SymbolEqualityComparer.Default.Equals(a.OriginalDefinition, b.OriginalDefinition)
            && (a.TypeParameters.Any(static p => p.Variance != VarianceKind.None)
                || Symbols.AllTypeArguments(a).Zip(Symbols.AllTypeArguments(b), CanBe).All(static fits => fits)),
        _ => false,
    };

    private static ILookup<ISymbol, INamedTypeSymbol> ByBase(IEnumerable<IAssemblySymbol> assemblies) =>
        assemblies.SelectMany(Symbols.Types)
        .Where(static t => t is { TypeKind: TypeKind.Class or TypeKind.Struct, IsAbstract: false })
        .SelectMany(static t => Storage.Hierarchy(t).Skip(1).Concat(t.AllInterfaces).Select(b => (Base: (ISymbol)b.OriginalDefinition, Type: t)))
        .ToLookup(static p => p.Base, static p => p.Type, SymbolEqualityComparer.Default);
}
