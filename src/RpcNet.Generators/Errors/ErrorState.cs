using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>Accounts for the state of an exception class: each part travels, is ignored by its author, or is a loss.</summary>
/// <remarks>
/// A class of this project travels as its fields, so it doesn't matter what its constructors and setters do. The compiler doesn't show the
/// private fields of other assemblies, so their classes travel as their properties.
/// </remarks>
internal sealed class ErrorState
{
    private const string Message = nameof(Exception.Message);

    /// <summary>Members of Exception that a getter can take a value from, and that don't travel.</summary>
    private static readonly string[] LocalState = ["Data", "InnerException", "HResult", "HelpLink", "Source"];

    private readonly INamedTypeSymbol _type;
    private readonly Compilation _compilation;
    private readonly IReadOnlyList<string> _ignored;
    private readonly List<IPropertySymbol> _properties;
    private IMethodSymbol? _constructor;

    public ErrorState(INamedTypeSymbol type, Compilation compilation, IReadOnlyList<string> ignored)
    {
        (_type, _compilation, _ignored) = (type, compilation, ignored);
        var all = Hierarchy(type).SelectMany(static t => t.GetMembers()).Where(static m => !m.IsStatic).ToList();
        UnknownIgnored = [.. ignored.Except(all.Select(DeclaredName))];
        _properties = [.. all.Where(IsPublicData).OfType<IPropertySymbol>()];
        foreach (var member in all.Where(m => !IsIgnored(m)))
        {
            if (member is IFieldSymbol field && (IsOwn(field) || IsPublicData(field)))
            {
                AddField(field);
            }
            else if (member is IPropertySymbol { IsAbstract: false } property && IsPublicData(property))
            {
                AddProperty(property);
            }
        }

        ChooseConstructor();
        CheckHiddenState(all);
    }

    public List<Member> Members { get; } = [];

    /// <summary>Only the analyzer takes the time to ask whether a loss is sure.</summary>
    public List<(string Member, string Reason, Func<bool> IsSure)> Losses { get; } = [];

    /// <summary>The ignored names that the class doesn't have.</summary>
    public IReadOnlyList<string> UnknownIgnored { get; }

    public EquatableArray<ErrorArgumentModel>? Constructor { get; private set; }

    /// <summary>The class and its base classes, without those whose state RpcNet restores itself.</summary>
    public static IEnumerable<INamedTypeSymbol> Hierarchy(INamedTypeSymbol type)
    {
        for (var t = type; t is not null && !Symbols.Is(t, "System", "Exception") && !Symbols.Is(t, "RpcNet", "RpcFaultException"); t = t.BaseType)
        {
            yield return t;
        }
    }

    public static bool IsPublicData(ISymbol member) =>
        member is { IsStatic: false, DeclaredAccessibility: Accessibility.Public } and (IFieldSymbol or IPropertySymbol { IsIndexer: false, GetMethod: not null });

    public static bool IsLeftOut(ISymbol member) => ArgumentTypes.IsIgnored(member)
        || MessageAttributes.AllHiding(member).Any(static name => name is "JsonIgnore" or "NonSerialized" or "IgnoreMember");

    private void AddField(IFieldSymbol field)
    {
        var declared = field.AssociatedSymbol ?? field;
        var name = DeclaredName(declared);
        var readers = _properties.Where(p => NamesInGetter(p).Contains(name)).ToList();
        var shown = IsPublicData(declared) ? declared
            : readers.Find(p => string.Equals(p.Name, name.TrimStart('_'), StringComparison.OrdinalIgnoreCase) || NamesInGetter(p).Count == 1 && IsPlainGetter(p));
        if (IsIgnored(declared) || (shown is null ? readers.Count > 0 && readers.All(IsIgnored) : IsIgnored(shown)))
        {
            return;
        }

        if (shown is null && readers.Count == 0)
        {
            Losses.Add((name, "no public property shows it", () => IsState(field)));
        }
        else
        {
            // A getter that does more than return the field may be there to hide a part of it.
            var isPublic = shown is not null && (shown is not IPropertySymbol property || IsPlainGetter(property) || !field.Type.IsValueType && field.Type.SpecialType == SpecialType.None);
            Add(new(shown?.Name ?? name.TrimStart('_'), field.Type, declared, field.Name, IsField: true, isPublic));
        }
    }

    private void AddProperty(IPropertySymbol property)
    {
        var field = IsOwn(property) ? null
            : Symbols.Attribute(property.GetMethod!, "System.Runtime.CompilerServices.CompilerGeneratedAttribute") is not null
                || property.ContainingType.GetMembers($"<{property.Name}>k__BackingField").Any() ? $"<{property.Name}>k__BackingField"
            : property.Name == "ParamName" && Symbols.Is(property.ContainingType, "System", "ArgumentException") ? "_paramName"
            : null;
        var isComputed = property is { IsOverride: true, Name: Message or "StackTrace" }
            || (IsOwn(property) && !LocalStateOf(property).Any());
        if (field is not null || !isComputed)
        {
            Add(new(property.Name, property.Type, property, field ?? property.Name, IsField: field is not null, IsPublic: true));
        }
    }

    private void Add(Member member)
    {
        if (member.Type.IsRefLikeType || member.Type.TypeKind is TypeKind.Pointer or TypeKind.FunctionPointer
            || !_compilation.IsSymbolAccessibleWithin(member.Type, _compilation.Assembly))
        {
            var reason = "generated code can't use its type";
            Losses.Add((DeclaredName(member.Symbol), reason, () => member.Symbol is not IFieldSymbol field || IsState(field)));
        }
        else if (Members.Find(m => m.Name == member.Name) is not { } other)
        {
            Members.Add(member);
        }
        else if (!other.Symbol.IsOverride)
        {
            Losses.Add((DeclaredName(member.Symbol), "another member has the same name", static () => true));
        }
    }

    private void ChooseConstructor()
    {
        var needed = Members.Where(static m => m is { IsField: false, Symbol: IPropertySymbol { SetMethod: null } }).ToList();
        _constructor = Constructors().Where(c => c.Parameters.All(p => p.RefKind == RefKind.None && (IsAccountedFor(p) || p.HasExplicitDefaultValue)
                && _compilation.IsSymbolAccessibleWithin(p.Type, _compilation.Assembly)))
            .OrderByDescending(c => needed.Count(m => c.Parameters.Any(p => SourceOf(p) == m.Name)))
            .ThenByDescending(c => c.Parameters.Count(p => SourceOf(p) is not null))
            .ThenBy(static c => c.Parameters.Length)
            .FirstOrDefault();
        var best = _constructor?.Parameters.Select(p => new ErrorArgumentModel(ArgumentTypes.NameOf(p.Type), SourceOf(p))).ToList();
        Constructor = best is null ? null : new EquatableArray<ErrorArgumentModel>(best);
        foreach (var member in needed.Where(m => best?.Any(a => a.Source == m.Name) != true))
        {
            Members.Remove(member);
            // A getter of another assembly may compute its value from the members that travel.
            var reason = "it isn't an auto-property, and has neither a setter nor a matching constructor parameter";
            var sources = LocalStateOf((IPropertySymbol)member.Symbol);
            Losses.Add((member.Name, reason, () => IsOwn(member.Symbol) && !sources.All(MayBeSetAgain)));
        }
    }

    /// <summary>A class of another assembly may keep an argument in a private field, and show it in its message or through a method.</summary>
    private void CheckHiddenState(List<ISymbol> all)
    {
        if (Constructors().SelectMany(static c => c.Parameters).FirstOrDefault(p => !IsAccountedFor(p)) is not { } parameter)
        {
            return;
        }

        var readers = all.Where(m => !IsOwn(m) && !IsIgnored(m) && !ArgumentTypes.IsOfTheFramework(m.ContainingType) && Members.All(known => known.Name != m.Name)
            && m is IPropertySymbol { Name: Message }
                or IMethodSymbol { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Public, ReturnsVoid: false, IsOverride: false });
        var reason = $"it may depend on the constructor parameter '{parameter.Name}', which matches no property";
        foreach (var reader in readers)
        {
            Losses.Add((reader.Name, reason, static () => false));
        }
    }

    /// <summary>The members of <see cref="LocalState"/> that a getter takes from its own exception.</summary>
    private IEnumerable<string> LocalStateOf(IPropertySymbol property) =>
        LocalStateIn(property.GetMethod!).Except(_properties.Select(static p => p.Name));

    private IEnumerable<string> LocalStateIn(IMethodSymbol method) =>
        from name in NodesOf(method).OfType<IdentifierNameSyntax>()
        where LocalState.Contains(name.Identifier.ValueText) && _compilation.ContainsSyntaxTree(name.SyntaxTree)
        let use = name.Parent is MemberAccessExpressionSyntax access && access.Name == name ? name.Parent : name
        where _compilation.GetSemanticModel(name.SyntaxTree).GetOperation(use) is IPropertyReferenceOperation
        {
            Instance: IInstanceReferenceOperation { ReferenceKind: InstanceReferenceKind.ContainingTypeInstance },
            Parent: not INameOfOperation,
        }
        select name.Identifier.ValueText;

    /// <summary>Whether the constructor that the caller runs, or one that it may call, mentions a member of Exception.</summary>
    private bool MayBeSetAgain(string localState)
    {
        if (_constructor is null || localState == "InnerException")
        {
            return false;
        }

        var callsSibling = NodesOf(_constructor).Any(static node => node.IsKind(SyntaxKind.ThisConstructorInitializer));
        return Hierarchy(_type).Skip(callsSibling ? 0 : 1).SelectMany(static t => t.InstanceConstructors).Append(_constructor)
            .Where(static c => c.DeclaringSyntaxReferences.Any(static r => r.GetSyntax() is ConstructorDeclarationSyntax))
            .SelectMany(LocalStateIn).Contains(localState);
    }

    private bool IsState(IFieldSymbol field) => new LossProof(new TypeTable(_compilation), _type, IsReceived).IsLost(field);

    private bool IsReceived(ISymbol symbol) =>
        symbol is IParameterSymbol parameter ? SourceOf(parameter) is not null : SymbolEqualityComparer.Default.Equals(symbol, _constructor);

    private IEnumerable<IMethodSymbol> Constructors() => _type.InstanceConstructors.Where(static c => c.Parameters.All(static p => p.Type.Name != "SerializationInfo"));

    private bool IsAccountedFor(IParameterSymbol parameter) => SourceOf(parameter) is not null || Symbols.Is(parameter.Type, "System", "Exception")
        || _properties.Any(p => IsIgnored(p) && string.Equals(p.Name, parameter.Name, StringComparison.OrdinalIgnoreCase));

    private string? SourceOf(IParameterSymbol parameter) =>
        Members.Find(m => string.Equals(m.Name, parameter.Name, StringComparison.OrdinalIgnoreCase) && IsAssignable(m.Type, parameter.Type))?.Name
        ?? (parameter is { Name: "message" or "msg", Type.SpecialType: SpecialType.System_String } ? Message : null);

    private bool IsAssignable(ITypeSymbol from, ITypeSymbol to) =>
        _compilation.ClassifyConversion(from, to) is { IsIdentity: true } or ({ IsImplicit: true } and ({ IsReference: true } or { IsBoxing: true }));

    private bool IsOwn(ISymbol member) => SymbolEqualityComparer.Default.Equals(member.ContainingAssembly, _compilation.Assembly);

    private bool IsIgnored(ISymbol member) => _ignored.Contains(DeclaredName(member)) || IsLeftOut(member);

    /// <summary>"sku" for "&lt;sku&gt;P", the field of a primary constructor's parameter.</summary>
    private static string DeclaredName(ISymbol member) => member.Name.StartsWith("<", StringComparison.Ordinal) ? member.Name.Split('<', '>')[1] : member.Name;

    private static IEnumerable<SyntaxNode> NodesOf(IMethodSymbol method) =>
        method.DeclaringSyntaxReferences.SelectMany(static r => r.GetSyntax().DescendantNodes());

    private static IEnumerable<SyntaxNode> GetterNodes(IPropertySymbol property) => NodesOf(property.GetMethod!);

    private static List<string> NamesInGetter(IPropertySymbol property) =>
        [.. GetterNodes(property).OfType<IdentifierNameSyntax>().Select(static n => n.Identifier.ValueText)];

    private static bool IsPlainGetter(IPropertySymbol property) => GetterNodes(property).OfType<ExpressionSyntax>()
        .All(static e => e is IdentifierNameSyntax or ThisExpressionSyntax or MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax });

    /// <summary>A member with its symbols. See <see cref="ErrorMemberModel"/>.</summary>
    internal sealed record Member(string Name, ITypeSymbol Type, ISymbol Symbol, string Storage, bool IsField, bool IsPublic)
    {
        public ErrorMemberModel ToModel() => new(
            Name, Type.ToDisplayString(Symbols.Full), Type.ToDisplayString(Symbols.Readable), ArgumentTypes.NameOf(Symbol.ContainingType), Storage, IsField, IsPublic);
    }
}
