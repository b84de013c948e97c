using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>Reads the [RpcError] attributes of one contract.</summary>
/// <param name="report">Receives the diagnostics; null if nobody needs them.</param>
/// <param name="parsePayload">Receives the type of each member that travels.</param>
/// <param name="isWireName">Whether a name can be sent.</param>
internal sealed class ErrorParser(
    INamedTypeSymbol contract,
    Compilation compilation,
    Action<Diagnostic>? report,
    Action<IMethodSymbol, ITypeSymbol, Location> parsePayload,
    Func<string, bool> isWireName)
{
    /// <summary>Callers that don't know the error take the other statuses for a failure of the server, or send the call again.</summary>
    private static readonly Dictionary<int, string> Statuses = new()
    {
        [3] = "InvalidArgument",
        [5] = "NotFound",
        [6] = "AlreadyExists",
        [7] = "PermissionDenied",
        [8] = "ResourceExhausted",
        [9] = "FailedPrecondition",
        [10] = "Aborted",
        [11] = "OutOfRange",
        [16] = "Unauthenticated",
    };

    private readonly Dictionary<AttributeData, ErrorModel?> _parsed = [];
    private readonly HashSet<(AttributeData, string)> _reported = [];
    private readonly HashSet<ISymbol> _checked = new(SymbolEqualityComparer.Default);

    public static bool IsDeclaration(AttributeData attribute) => Symbols.Is(attribute.AttributeClass, "RpcNet", "RpcErrorAttribute", 1);

    public static ITypeSymbol TypeOf(AttributeData declaration) => declaration.AttributeClass!.TypeArguments[0];

    /// <summary>Returns a method's errors. Of several declarations of a type, the one nearest to the method counts.</summary>
    public EquatableArray<ErrorModel> Parse(IMethodSymbol method)
    {
        var declarations = new ISymbol[] { method, method.ContainingType, contract }.Concat(contract.AllInterfaces)
            .SelectMany(static s => s.GetAttributes().Where(IsDeclaration))
            .Where(static a => TypeOf(a).TypeKind == TypeKind.Class)
            .GroupBy(TypeOf, SymbolEqualityComparer.Default)
            .Select(static same => same.First())
            .ToList();
        var errors = new List<ErrorModel>();
        foreach (var declaration in declarations)
        {
            if (!_parsed.TryGetValue(declaration, out var error))
            {
                _parsed[declaration] = error = Parse(declaration, method);
            }

            if (errors.Any(e => e.WireName == error?.WireName))
            {
                Report(Rules.InvalidError, declaration, $"another error has the name '{error!.WireName}'; set Name");
            }
            else if (error is not null)
            {
                errors.Add(error);
            }
        }

        return new(errors);
    }

    private ErrorModel? Parse(AttributeData declaration, IMethodSymbol method)
    {
        var type = (INamedTypeSymbol)TypeOf(declaration);
        var name = Named(declaration, "Name").Value as string ?? DefaultName(type);
        var status = declaration.ConstructorArguments.FirstOrDefault().Value as int? ?? 0;
        var ignored = Named(declaration, "Ignore") is { Kind: TypedConstantKind.Array, IsNull: false } list
            ? list.Values.Select(static v => v.Value as string ?? "").ToList()
            : [];
        var state = new ErrorState(type, compilation, ignored);
        var problem = FindProblem(type)
            ?? (!Statuses.ContainsKey(status) ? $"its status must be one of {string.Join(", ", Statuses.Values)}"
            : !isWireName(name) ? "its name must have 1 to 200 printable ASCII characters without '/' and spaces; set Name"
            : state.UnknownIgnored.FirstOrDefault() is { } unknown ? $"Ignore names '{unknown}', which isn't one of its members"
            : null);
        if (problem is not null)
        {
            Report(Rules.InvalidError, declaration, problem);
            return null;
        }

        foreach (var (member, reason, isSure) in report is null ? [] : state.Losses)
        {
            if (isSure())
            {
                Report(Rules.LostErrorData, declaration, member, reason);
            }
            else
            {
                var advice = $"If it's computed or should stay on the server, add Ignore = [\"{member}\"] to [RpcError]";
                Suspect(Rules.LostErrorData, declaration, $"{type.ToDisplayString(Symbols.Readable)}.{member}", $"{reason}. {advice}");
            }
        }

        foreach (var member in state.Members)
        {
            parsePayload(method, member.Type, PlaceOf(declaration));
        }

        CheckSubclasses(declaration, type);
        return new(name, type.ToDisplayString(Symbols.Full), Statuses[status], new(state.Members.Select(static m => m.ToModel())), state.Constructor);
    }

    private string? FindProblem(INamedTypeSymbol type) =>
        type.IsAbstract ? "it's abstract; declare the classes that derive from it"
        : type.IsFileLocal || !compilation.IsSymbolAccessibleWithin(type, compilation.Assembly) ? "it must be public or internal"
        : type.ToDisplayString() is "System.Exception" or "System.SystemException" or "RpcNet.RpcFaultException"
            ? "it would turn unexpected failures into answers; declare a more specific class"
        : ErrorState.Hierarchy(type).Any(static t => Symbols.Is(t, "System", "OperationCanceledException")) ? "callers would take it for their own cancellation"
        : null;

    /// <summary>Reports the subclasses in the error's own library, which have no declaration in this project.</summary>
    private void CheckSubclasses(AttributeData declaration, INamedTypeSymbol type)
    {
        if (report is null || type.IsSealed || ArgumentTypes.IsOfTheFramework(type)
            || SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, compilation.Assembly))
        {
            return;
        }

        var subclasses = new ErrorSubclasses(compilation);
        foreach (var subclass in Symbols.Types(type.ContainingAssembly).Where(t => ErrorState.Hierarchy(t).Contains(type, SymbolEqualityComparer.Default)))
        {
            if (_checked.Add(subclass) && subclasses.Check(subclass, contract, PlaceOf(declaration)) is { } diagnostic)
            {
                report(diagnostic);
            }
        }
    }

    private void Suspect(DiagnosticDescriptor rule, AttributeData declaration, string subject, string explanation)
    {
        if (_reported.Add((declaration, subject)))
        {
            report?.Invoke(Findings.Suspect(rule, PlaceOf(declaration), subject, explanation));
        }
    }

    private void Report(DiagnosticDescriptor rule, AttributeData declaration, params string[] arguments)
    {
        if (_reported.Add((declaration, arguments[0])))
        {
            report?.Invoke(Diagnostic.Create(rule, PlaceOf(declaration), [TypeOf(declaration).ToDisplayString(Symbols.Readable), .. arguments]));
        }
    }

    private Location PlaceOf(AttributeData declaration) => declaration.ApplicationSyntaxReference is { } syntax && compilation.ContainsSyntaxTree(syntax.SyntaxTree)
        ? Location.Create(syntax.SyntaxTree, syntax.Span)
        : Symbols.LocationOf(contract);

    /// <summary>"OutOfStock" for OutOfStockException, "NotFound.Order" for NotFoundException&lt;Order&gt;.</summary>
    private static string DefaultName(INamedTypeSymbol type)
    {
        const string Suffix = "Exception";
        var name = type.Name.Length > Suffix.Length && type.Name.EndsWith(Suffix, StringComparison.Ordinal) ? type.Name.Remove(type.Name.Length - Suffix.Length) : type.Name;
        return string.Join(".", type.TypeArguments.Select(static a => a.Name).Prepend(name));
    }

    private static TypedConstant Named(AttributeData attribute, string name) => attribute.NamedArguments.FirstOrDefault(a => a.Key == name).Value;
}
