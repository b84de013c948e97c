using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Finds derived types that would travel as their base type.</summary>
internal sealed class DerivedTypeCheck(MessageModel model)
{
    private readonly Compilation _compilation = model.Types.Compilation;

    /// <summary>The types that a parameter, result, member or item is declared as.</summary>
    private readonly Lazy<HashSet<string>> _declared = new(() =>
    [
        .. model.Types.All.SelectMany(static t => t.Parts.Except(t.Cases.Select(static c => c.Type))).Concat(model.Payloads)
            .Select(static t => NameOf(t.Symbol)),
    ]);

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
            var users = _compilation.SourceModule.ReferencedAssemblySymbols.Where(a => Symbols.References(a, home.Name));
            byBase = ByBase(users.Concat([_compilation.Assembly, home]).Distinct<IAssemblySymbol>(SymbolEqualityComparer.Default));
            _derived[home] = byBase;
        }

        return byBase[type.Symbol.OriginalDefinition].Select(derived => Check(derived, type, payload)).OfType<MessageLoss>();
    }

    /// <summary>Returns null if the derived type travels, or can't be a value of the message's type.</summary>
    public MessageLoss? Check(INamedTypeSymbol derived, MessageType type, Payload payload)
    {
        var name = NameOf(derived);
        var listed = MessageType.Reach([type], static t => t.Cases.Select(static c => c.Type)).ConvertAll(static t => NameOf(t.Symbol));
        var isLost = type is { Kind: MessageKind.Object or MessageKind.Attributed, Converter: null }
            && Storage.Hierarchy(derived).Concat(derived.AllInterfaces).Any(b => CanBe(b, type.Symbol))
            && !listed.Contains(name);
        if (!isLost)
        {
            return null;
        }

        var open = (derived.IsGenericType ? derived.ConstructUnboundGenericType() : derived).ToDisplayString(Symbols.Readable);
        var tag = type.Cases.Select(static c => c.Tag ?? 0).DefaultIfEmpty().Max() + 1;
        var attribute = type.Kind == MessageKind.Attributed ? $"Union({tag}, typeof({open}))" : $"{ListingOf(type)}(typeof({open}))";
        var advice = $"{Findings.FirstStep(derived, type.Symbol.ContainingAssembly)}add [{attribute}] to '{NameOf(type.Symbol)}'";
        var doubt = $"a value that's declared as '{NameOf(type.Symbol)}' is sent as that type. To send both, {advice}";
        return new(Rules.UnknownDerivedType, derived, doubt)
        {
            OfMethod = [type.Name, payload.Method, advice],
            IsSuspected = !IsSure(derived, type, listed),
        };
    }

    private static string NameOf(ITypeSymbol type) => type.OriginalDefinition.ToDisplayString(Symbols.Readable);

    /// <summary>Only one kind of attribute counts, so a second kind would remove the derived types that the first one lists.</summary>
    private static string ListingOf(MessageType type) =>
        type.Cases.Count == 0 || MessageAttributes.Find(type.Symbol, "PolyType", "DerivedTypeShape") is not null ? "DerivedTypeShape"
        : MessageAttributes.Find(type.Symbol, MessageAttributes.DataContracts, "KnownType") is not null ? "KnownType"
        : "JsonDerivedType";

    private static bool IsState(ISymbol member) => !member.IsStatic && member switch
    {
        IFieldSymbol field => !MessageAttributes.IsIgnored(Storage.Declaration(field)),
        IPropertySymbol property => Storage.IsStripped(property.ContainingType) && Storage.IsAutomatic(property.GetMethod)
            && !MessageAttributes.IsIgnored(property),
        _ => false,
    };

    /// <summary>Whether the derived type is meant to stand in for its base type, and differs from it.</summary>
    private bool IsSure(INamedTypeSymbol derived, MessageType type, List<string> listed)
    {
        if (MessageAttributes.All(type.Symbol, JsonTypes.Namespace, "JsonDerivedType")
            .Any(a => a.Argument(0) is ITypeSymbol named && NameOf(named) == NameOf(derived)))
        {
            return true;
        }

        // The application may never send a package's class, nor one that its base type can't list, such as a test's spy.
        if (model.Types.IsOfPackage(derived) || !SymbolEqualityComparer.Default.Equals(derived.ContainingAssembly, type.Symbol.ContainingAssembly))
        {
            return false;
        }

        if (type.Cases.Count > 0)
        {
            return true;
        }

        // A message of its own may inherit only to share members, as OrderDetails does from OrderSummary.
        if (_declared.Value.Contains(NameOf(derived)))
        {
            return false;
        }

        // A record overrides Equals.
        var added = Storage.Hierarchy(derived).TakeWhile(t => !FrameworkTypes.Contains(t) && !listed.Contains(NameOf(t)));
        return added.SelectMany(static t => t.GetMembers()).Any(static m => IsState(m) || m.IsOverride);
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
