using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Chooses the constructor with which the receiver creates an object.</summary>
internal sealed class Constructors(Compilation compilation, INamedTypeSymbol type, List<ISymbol> members)
{
    /// <summary>
    /// Prefers [ConstructorShape], then public ones, then the one that sets most members without a public setter, then the shortest.
    /// </summary>
    /// <returns>Null if each constructor needs something that doesn't travel.</returns>
    public IMethodSymbol? Choose() => type.InstanceConstructors
        .Where(c => !(type.IsValueType && c.IsImplicitlyDeclared) && c.Parameters.All(p => p.HasExplicitDefaultValue || MemberOf(p) is not null))
        .Where(c => c.Parameters.Select(MemberOf).OfType<ISymbol>().GroupBy(static m => m.Name).All(static g => g.Count() == 1))
        .Where(c => c.DeclaredAccessibility == Accessibility.Public || !FrameworkTypes.Contains(type))
        .Where(c => !(type.IsRecord && c.Parameters.Length == 1 && SymbolEqualityComparer.Default.Equals(c.Parameters[0].Type, type)))
        .OrderByDescending(static c => IsMarked(c))
        .ThenByDescending(static c => c.DeclaredAccessibility == Accessibility.Public)
        .ThenByDescending(c => c.Parameters.Count(p => MemberOf(p) is { } member && IsReadOnly(member) && IsSame(member, p)))
        .ThenBy(c => c.Parameters.Count(p => !p.IsOptional && !IsSame(MemberOf(p)!, p)))
        .ThenBy(static c => c.Parameters.Length)
        .FirstOrDefault();

    /// <summary>
    /// Whether the chosen constructor can't make every state of the object, so that its checks could refuse a valid one. That's so for an entity
    /// that changes and has a constructor for its database, and for a result with one constructor for each outcome.
    /// </summary>
    /// <param name="chosen">The result of <see cref="Choose"/>.</param>
    /// <param name="instead">The constructor without parameters; null for none.</param>
    public bool MakesOnlySomeStates(IMethodSymbol chosen, out IMethodSymbol? instead)
    {
        instead = type.InstanceConstructors.FirstOrDefault(c => c.Parameters.Length == 0 && !(type.IsValueType && c.IsImplicitlyDeclared));
        var taken = chosen.Parameters.Select(MemberOf).OfType<ISymbol>().ToList();
        return taken.Count > 0 && !IsMarked(chosen) && !FrameworkTypes.Contains(type)
            && !chosen.GetAttributes().Any(static a => a.AttributeClass?.Name == "JsonConstructorAttribute")
            && ((instead is not null && taken.Any(CanChange)) || type.InstanceConstructors.Any(IsAlternative));

        bool IsAlternative(IMethodSymbol other) => other.Parameters.Select(MemberOf).OfType<ISymbol>().ToList() is var others
            && others.Except(taken, SymbolEqualityComparer.Default).Any(IsReadOnly) && taken.Except(others, SymbolEqualityComparer.Default).Any();

        static bool CanChange(ISymbol member) => (member as IFieldSymbol ?? Storage.Exposed((IPropertySymbol)member)) is { IsReadOnly: false };
    }

    public static bool IsMarked(ISymbol constructor) => MessageAttributes.Find(constructor, "PolyType", "ConstructorShape") is not null;

    /// <summary>The member whose value a parameter takes.</summary>
    public ISymbol? MemberOf(IParameterSymbol parameter)
    {
        var name = MessageAttributes.Find(parameter, "PolyType", "ParameterShape").Named("Name") as string ?? parameter.Name;
        var member = members.Find(m => m.Name == name)
            ?? members.Find(m => Matches(m.Name) || Matches(MessageAttributes.Policy(m).Named("Name") as string))
            ?? members.Find(m => FrameworkTypes.Contains(type) ? m.Name.Equals("Is" + name, StringComparison.OrdinalIgnoreCase) : Matches(Storage.Bare(m.Name)));
        return member is not null && parameter.RefKind != RefKind.Out && (Takes(compilation, parameter, member) || ReadsAs(Storage.TypeOf(member), parameter.Type))
            ? member
            : null;

        bool Matches(string? other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether the parameter accepts a value of the member's type as it is.</summary>
    public static bool Takes(Compilation compilation, IParameterSymbol parameter, ISymbol member) =>
        compilation.ClassifyCommonConversion(Storage.TypeOf(member), parameter.Type) is { IsIdentity: true } or { IsImplicit: true, IsReference: true };

    private bool ReadsAs(ITypeSymbol written, ITypeSymbol read) =>
        CollectionForm.AreAlike(written, read)
        || SymbolEqualityComparer.Default.Equals(Symbols.WithoutNullable(written), Symbols.WithoutNullable(read))
        || (compilation.ClassifyCommonConversion(written, read) is { IsImplicit: true, IsNumeric: true } && read.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_UInt64);

    private static bool IsSame(ISymbol member, IParameterSymbol parameter) => SymbolEqualityComparer.Default.Equals(Storage.TypeOf(member), parameter.Type);

    private static bool IsReadOnly(ISymbol member) => member is IPropertySymbol property
        ? Storage.Setter(property) is not { } setter || (setter.DeclaredAccessibility != Accessibility.Public && MessageAttributes.Policy(member) is null)
        : ((IFieldSymbol)member).IsReadOnly;
}
