using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>Reports errors, validation rules and keys that are declared on a service's class, where nothing reads them.</summary>
internal static class MisplacedAttributes
{
    public static void Check(INamedTypeSymbol type, Action<Diagnostic> report)
    {
        var methods = type.AllInterfaces.Where(static i => Symbols.Attribute(i, Symbols.RpcService) is not null)
            .SelectMany(static i => i.AllInterfaces.Add(i)).SelectMany(static i => i.GetMembers())
            .Distinct(SymbolEqualityComparer.Default).OfType<IMethodSymbol>();
        foreach (var declared in methods)
        {
            var target = type.FindImplementationForInterfaceMember(declared);
            if (type.GetMembers(target?.Name ?? "").OfType<IMethodSymbol>().FirstOrDefault(m => IsOrOverrides(m, target)) is not { } method)
            {
                continue;
            }

            var misplaced = Added(method, declared).Where(ErrorParser.IsDeclaration)
                .Concat(method.Parameters.SelectMany(p => Added(p, declared.Parameters[p.Ordinal]))
                    .Where(static a => IsRule(a.AttributeClass) || a.AttributeClass?.ToDisplayString() == Symbols.RpcAffinityKey));
            foreach (var attribute in misplaced)
            {
                report(Diagnostic.Create(
                    Rules.MisplacedAttribute,
                    attribute.ApplicationSyntaxReference?.GetSyntax().GetLocation(),
                    attribute.AttributeClass!.Name,
                    $"{declared.ContainingType.Name}.{declared.Name}"));
            }
        }
    }

    private static IEnumerable<AttributeData> Added(ISymbol implementation, ISymbol declaration) =>
        implementation.GetAttributes().Where(a => declaration.GetAttributes().All(d => d.ToString() != a.ToString()));

    private static bool IsOrOverrides(IMethodSymbol? method, ISymbol? target) =>
        method is not null && (SymbolEqualityComparer.Default.Equals(method, target) || IsOrOverrides(method.OverriddenMethod, target));

    private static bool IsRule(INamedTypeSymbol? type) =>
        type is not null && (Symbols.Is(type, "System.ComponentModel.DataAnnotations", "ValidationAttribute") || IsRule(type.BaseType));
}
