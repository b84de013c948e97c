using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Errors;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>
/// Creates the model of a contract interface. The generator and the analyzer both use it, so code is generated exactly when there is no
/// error to report.
/// </summary>
internal sealed partial class ContractParser
{
    private readonly INamedTypeSymbol _contract;
    private readonly Compilation _compilation;
    private readonly Action<Diagnostic>? _report;
    private readonly Action<Payload>? _payloads;
    private readonly CancellationToken _cancellationToken;
    private readonly SortedSet<string> _foreignShapes = new(StringComparer.Ordinal);
    private bool _failed;

    private ContractParser(
        INamedTypeSymbol contract,
        Compilation compilation,
        Action<Diagnostic>? report,
        Action<Payload>? payloads,
        CancellationToken cancellationToken)
    {
        _contract = contract;
        _compilation = compilation;
        _report = report;
        _payloads = payloads;
        _cancellationToken = cancellationToken;
    }

    /// <summary>
    /// Returns the model, or null after errors, which go to <paramref name="report"/>. The types that it sends go to
    /// <paramref name="payloads"/>, because their errors don't prevent the code from being generated.
    /// </summary>
    public static ContractModel? Parse(
        INamedTypeSymbol contract,
        AttributeData service,
        Compilation compilation,
        Action<Diagnostic>? report,
        Action<Payload>? payloads,
        CancellationToken cancellationToken) =>
        new ContractParser(contract, compilation, report, payloads, cancellationToken).Parse(service);

    /// <summary>Returns the contracts of a compilation, without those that have errors.</summary>
    public static IEnumerable<ContractModel> ParseAll(Compilation compilation, CancellationToken cancellationToken) =>
        Symbols.Types(compilation.Assembly)
            .Where(type => type.TypeKind == TypeKind.Interface)
            .Select(type => Symbols.Attribute(type, Symbols.RpcService) is { } service
                ? Parse(type, service, compilation, report: null, payloads: null, cancellationToken)
                : null)
            .Where(model => model is not null)
            .Select(model => model!);

    private ContractModel? Parse(AttributeData service)
    {
        var serviceName = service.ConstructorArguments.FirstOrDefault().Value as string ?? "";
        if (!IsWireName(serviceName))
        {
            var place = service.ApplicationSyntaxReference?.GetSyntax(_cancellationToken).GetLocation();
            Fail(Rules.InvalidName, place ?? Symbols.LocationOf(_contract), "service", serviceName);
        }

        if (Symbols.IsGeneric(_contract))
        {
            Fail(Rules.GenericContract, Symbols.LocationOf(_contract), _contract.Name);
        }

        if (!Symbols.IsAccessible(_contract))
        {
            Fail(Rules.InaccessibleContract, Symbols.LocationOf(_contract), _contract.Name);
        }

        var baseName = BaseName(_contract);
        CheckGeneratedNames(baseName);
        var methods = ParseMethods();
        if (_failed)
        {
            return null;
        }

        var ns = _contract.ContainingNamespace;
        return new ContractModel(
            ns.IsGlobalNamespace ? "" : ns.ToDisplayString(Symbols.Full).Substring("global::".Length),
            _contract.ToDisplayString(Symbols.Full),
            baseName,
            Symbols.IsPublic(_contract) ? "public" : "internal",
            serviceName,
            new EquatableArray<MethodModel>(methods),
            new EquatableArray<string>(_foreignShapes))
        {
            Options = ContractOptions.Of(service),
            ArgumentTypes = _report is null && _payloads is null ? ArgumentTypes.Of(_contract, _compilation) : default,
        };
    }

    /// <summary>"Compute" for <c>ICompute</c>, "OuterCompute" for <c>Outer.ICompute</c>.</summary>
    public static string BaseName(INamedTypeSymbol contract)
    {
        var name = contract.Name;
        if (name.Length > 1 && name[0] == 'I' && char.IsUpper(name[1]))
        {
            name = name.Substring(1);
        }

        for (var outer = contract.ContainingType; outer is not null; outer = outer.ContainingType)
        {
            name = outer.Name + name;
        }

        return name;
    }

    public static bool IsWireName(string name) =>
        name.Length is > 0 and <= 200 && name.All(c => c is > ' ' and < '\x7f' and not '/');

    private void CheckGeneratedNames(string baseName)
    {
        foreach (var suffix in new[] { "Client", "Base", "Contract" })
        {
            var generated = baseName + suffix;
            foreach (var other in _contract.ContainingNamespace.GetTypeMembers(generated, 0))
            {
                if (!IsGenerated(other) && SymbolEqualityComparer.Default.Equals(
                    other.ContainingAssembly, _compilation.Assembly))
                {
                    Fail(Rules.GeneratedNameClash, Symbols.LocationOf(_contract), _contract.Name, generated, "another type");
                }
            }
        }

        foreach (var other in _contract.ContainingNamespace.GetTypeMembers().SelectMany(WithNested))
        {
            // The first of two contracts with the same name gets its code, so that there is one error and not dozens.
            if (!SymbolEqualityComparer.Default.Equals(other, _contract)
                && other.TypeKind == TypeKind.Interface
                && BaseName(other) == baseName
                && Symbols.Attribute(other, Symbols.RpcService) is not null
                && string.CompareOrdinal(other.ToDisplayString(), _contract.ToDisplayString()) < 0)
            {
                Fail(
                    Rules.GeneratedNameClash,
                    Symbols.LocationOf(_contract),
                    _contract.Name,
                    baseName + "Client",
                    $"the contract {other.Name}");
            }
        }
    }

    private static IEnumerable<INamedTypeSymbol> WithNested(INamedTypeSymbol type) =>
        type.GetTypeMembers().SelectMany(WithNested).Prepend(type);

    private static bool IsGenerated(INamedTypeSymbol type) =>
        type.GetAttributes().Any(a =>
            a.AttributeClass?.Name == "GeneratedCodeAttribute"
            && a.ConstructorArguments.FirstOrDefault().Value is "RpcNet.Generators");

    private void Fail(DiagnosticDescriptor rule, Location location, params object[] arguments)
    {
        _failed = true;
        Report(rule, location, arguments);
    }

    private void Report(DiagnosticDescriptor rule, Location location, params object[] arguments) =>
        _report?.Invoke(Diagnostic.Create(rule, Place(location), arguments));

    /// <summary>A member inherited from another assembly has no location in this project, so the contract's location is used.</summary>
    private Location Place(Location location) =>
        location.SourceTree is { } tree && _compilation.ContainsSyntaxTree(tree) ? location : Symbols.LocationOf(_contract);
}
