using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>Finds subclasses of declared errors that have data of their own, and that a contract doesn't declare. Safe for concurrent use.</summary>
internal sealed class ErrorSubclasses(Compilation compilation)
{
    private readonly Lazy<List<INamedTypeSymbol>> _contracts = new(() =>
    [
        .. compilation.SourceModule.ReferencedAssemblySymbols.Where(static a => Symbols.References(a, "RpcNet.Abstractions"))
            .Prepend(compilation.Assembly).SelectMany(Symbols.Types)
            .Where(static t => t.TypeKind == TypeKind.Interface && Symbols.Attribute(t, Symbols.RpcService) is not null),
    ]);

    /// <summary>Reports a class of this project at its declaration, so that accepting it accepts no other.</summary>
    public void CheckOwn(INamedTypeSymbol type, Action<Diagnostic> report)
    {
        if (Storage.Hierarchy(type).Any(static t => Symbols.Is(t, "System", "Exception"))
            && _contracts.Value.Select(c => Check(type, c, Symbols.LocationOf(type))).OfType<Diagnostic>()
                .OrderByDescending(static d => d.DefaultSeverity).FirstOrDefault() is { } worst)
        {
            report(worst);
        }
    }

    /// <summary>Returns null if the class travels, has nothing to lose, or derives from none of the contract's errors.</summary>
    public Diagnostic? Check(INamedTypeSymbol subclass, INamedTypeSymbol contract, Location place)
    {
        var declared = contract.AllInterfaces.Add(contract).SelectMany(static i => i.GetMembers().Add(i))
            .SelectMany(static s => s.GetAttributes().Where(ErrorParser.IsDeclaration)).Select(ErrorParser.TypeOf).ToList();
        var error = ErrorState.Hierarchy(subclass).FirstOrDefault(t => declared.Contains(t, SymbolEqualityComparer.Default));
        if (subclass.IsAbstract || error is not { IsAbstract: false } || declared.Exists(t => IsSame(t.OriginalDefinition, subclass)))
        {
            return null;
        }

        var data = ErrorState.Hierarchy(subclass).TakeWhile(t => !IsSame(t, error)).SelectMany(static t => t.GetMembers())
            .Where(static m => ErrorState.IsPublicData(m) && !m.IsOverride && !ErrorState.IsLeftOut(m)).ToList();
        var name = subclass.ToDisplayString(Symbols.Readable);
        var advice = Findings.FirstStep(subclass, contract.ContainingAssembly)
            + (Symbols.IsGeneric(subclass) ? "add an [RpcError] for each type argument that you throw it with" : $"add [RpcError<{name}>]");

        // The service may never throw a library's subclasses, those of an error as general as ArgumentException, or those of a test.
        var isSure = IsSame(contract.ContainingAssembly, compilation.Assembly)
            && !ArgumentTypes.IsOfTheFramework(error) && !new TypeTable(compilation).IsOfPackage(error);
        if (isSure && data.Find(IsStored) is { } stored)
        {
            return Diagnostic.Create(Rules.UndeclaredErrorSubclass, place, error.ToDisplayString(Symbols.Readable), name, stored.Name, advice);
        }

        return data.Count == 0 ? null : Findings.Suspect(
            Rules.UndeclaredErrorSubclass, place, name, $"it reaches the caller as '{error.Name}', without '{data[0].Name}'. To keep it, {advice}");
    }

    private static bool IsSame(ISymbol first, ISymbol second) => SymbolEqualityComparer.Default.Equals(first, second);

    private static bool IsStored(ISymbol member) =>
        member is not IPropertySymbol property || Storage.IsAutomatic(property.GetMethod) || Storage.Exposed(property) is not null;
}
