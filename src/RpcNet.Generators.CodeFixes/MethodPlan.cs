using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.CodeFixes;

/// <summary>What a method or a property's accessor becomes in the contract.</summary>
internal sealed class MethodPlan
{
    private MethodPlan(IMethodSymbol method, Solution solution)
    {
        Method = method;
        IsEditable = solution.GetDocument(method.Locations[0].SourceTree) is not (null or SourceGeneratedDocument)
            && method is { IsAbstract: true, RefKind: RefKind.None, ReturnType: { IsRefLikeType: false, TypeKind: not TypeKind.Pointer } }
            && !(IsStream(Result(method)) && method.Parameters.Any(IsOutput));
        Stem = method.AssociatedSymbol is null
            ? Regex.Replace(method.Name, "(?<=.)Async$", "")
            : (method.ReturnsVoid ? "Set" : "Get") + method.AssociatedSymbol.MetadataName;
        IsReplaced = IsEditable && (BecomesTask || method.AssociatedSymbol is not null || method.Parameters.Any(IsOutput));
        AddsToken = IsEditable && !method.Parameters.Any(p => p.IsParams || IsToken(p));
    }

    public IMethodSymbol Method { get; }

    public bool IsEditable { get; }

    /// <summary>Whether a new method takes its place. Implementations then keep their code and get a method that calls it.</summary>
    public bool IsReplaced { get; set; }

    public bool AddsToken { get; set; }

    /// <summary>The C# name without "Async".</summary>
    public string Stem { get; set; }

    /// <summary>The name to write into [RpcMethod], if any.</summary>
    public string? NewWireName { get; set; }

    public string? DeclaredWireName =>
        Attributes.Find(Method, Attributes.RpcMethod)?.NamedArguments.FirstOrDefault(a => a.Key == "Name").Value.Value as string;

    public string WireName => NewWireName ?? DeclaredWireName ?? Stem;

    public string Name => IsReplaced ? Stem + "Async" : Method.Name;

    public IEnumerable<IParameterSymbol> Inputs => Method.Parameters.Where(p => p.RefKind != RefKind.Out && !IsToken(p));

    public bool BecomesTask => !IsTask(Method.ReturnType) && !IsStream(Method.ReturnType);

    public bool UnwrapsStream => IsTask(Method.ReturnType) && IsStream(Result(Method));

    public bool MovesToken => Method.Parameters.Count(IsToken) == 1 && !IsToken(Method.Parameters.Last());

    /// <summary>Whether the signature has an error that the fix removes.</summary>
    public bool IsInvalid => IsEditable
        && (IsReplaced || UnwrapsStream || MovesToken || Inputs.Any(p => p.RefKind != RefKind.None || SpanItem(p) is not null));

    public static List<MethodPlan> Of(INamedTypeSymbol contract, Solution solution) =>
    [
        .. contract.AllInterfaces.Prepend(contract)
            .SelectMany(i => i.GetMembers().OfType<IMethodSymbol>())
            .Where(m => m is { IsStatic: false, Arity: 0, ExplicitInterfaceImplementations.Length: 0, AssociatedSymbol: not IEventSymbol })
            .Select(m => new MethodPlan(m, solution)),
    ];

    public static bool IsToken(IParameterSymbol parameter) => parameter.Type.ToString() == "System.Threading.CancellationToken";

    public static bool IsOutput(IParameterSymbol parameter) => parameter.RefKind is RefKind.Out or RefKind.Ref;

    public static bool IsTask(ITypeSymbol type) =>
        type.Name is "Task" or "ValueTask" && type.ContainingNamespace.ToString() == "System.Threading.Tasks";

    /// <summary>The T of a read-only span. A writable span has no replacement, because the caller wouldn't see what's written.</summary>
    public static ITypeSymbol? SpanItem(IParameterSymbol parameter) =>
        parameter.Type is INamedTypeSymbol { Name: "ReadOnlySpan", Arity: 1 } span ? span.TypeArguments[0] : null;

    /// <summary>The type of the value that a caller gets after awaiting, if any.</summary>
    public static ITypeSymbol? Result(IMethodSymbol method) => method.ReturnsVoid ? null
        : IsTask(method.ReturnType) ? ((INamedTypeSymbol)method.ReturnType).TypeArguments.FirstOrDefault()
        : method.ReturnType;

    private static bool IsStream(ITypeSymbol? type) => type?.Name == "IAsyncEnumerable";
}
