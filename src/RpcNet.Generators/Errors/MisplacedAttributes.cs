using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>Reports errors, validation rules and keys that are declared on a service's class, where RpcNet doesn't read them.</summary>
internal static class MisplacedAttributes
{
    private const string Annotations = "System.ComponentModel.DataAnnotations";

    public static void Check(INamedTypeSymbol type, Action<Diagnostic> report)
    {
        var interfaces = type.AllInterfaces.Where(static i => Symbols.Attribute(i, Symbols.RpcService) is not null)
            .SelectMany(static i => i.AllInterfaces.Add(i)).Distinct<INamedTypeSymbol>(SymbolEqualityComparer.Default).ToList();
        foreach (var declared in interfaces.SelectMany(static i => i.GetMembers()).OfType<IMethodSymbol>())
        {
            if (ImplementationOf(declared, type) is not { } method)
            {
                continue;
            }

            var errors = Added(method, [declared, .. interfaces]).Where(ErrorParser.IsDeclaration);
            var ofParameters = method.Parameters.SelectMany(p => Added(p, [declared.Parameters[p.Ordinal]]))
                .Where(static a => IsRule(a.AttributeClass) || a.AttributeClass?.ToDisplayString() == Symbols.RpcAffinityKey);
            foreach (var attribute in errors.Concat(ofParameters))
            {
                // MVC reads a controller's rules, and the controller may never be an RpcNet service.
                var mayBeRead = IsRule(attribute.AttributeClass) && IsController(type);
                report(Diagnostic.Create(
                    Rules.MisplacedAttribute,
                    attribute.ApplicationSyntaxReference?.GetSyntax().GetLocation(),
                    mayBeRead ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error,
                    additionalLocations: null,
                    properties: null,
                    attribute.AttributeClass!.Name,
                    $"{declared.ContainingType.Name}.{declared.Name}"));
            }
        }
    }

    /// <summary>Returns null if the method is checked with a base class, or is in another assembly.</summary>
    private static IMethodSymbol? ImplementationOf(IMethodSymbol declared, INamedTypeSymbol type)
    {
        if (type.FindImplementationForInterfaceMember(declared) is not IMethodSymbol target)
        {
            return null;
        }

        var isOfPlainBase = SymbolEqualityComparer.Default.Equals(target.ContainingAssembly, type.ContainingAssembly)
            && target.ContainingType.TypeKind == TypeKind.Class && type.BaseType?.FindImplementationForInterfaceMember(declared) is null;
        return type.GetMembers(target.Name).OfType<IMethodSymbol>().FirstOrDefault(m => IsOrOverrides(m, target))
            ?? (isOfPlainBase ? target : null);
    }

    private static IEnumerable<AttributeData> Added(ISymbol implementation, ISymbol[] declarations) => implementation.GetAttributes()
        .Where(a => !declarations.SelectMany(static d => d.GetAttributes()).Any(d => EffectOf(d) == EffectOf(a)));

    /// <summary>A rule with another text accepts the same values. An error that's declared in any way reaches the caller.</summary>
    private static string EffectOf(AttributeData attribute)
    {
        var arguments = attribute.ConstructorArguments.Concat(attribute.NamedArguments
            .Where(static n => !n.Key.StartsWith("ErrorMessage", StringComparison.Ordinal))
            .OrderBy(static n => n.Key, StringComparer.Ordinal).Select(static n => n.Value));
        var shown = ErrorParser.IsDeclaration(attribute) ? [] : arguments.Select(static a => a.ToCSharpString());
        return $"{attribute.AttributeClass}({string.Join(", ", shown)})";
    }

    private static bool IsOrOverrides(IMethodSymbol? method, ISymbol? target) =>
        method is not null && (SymbolEqualityComparer.Default.Equals(method, target) || IsOrOverrides(method.OverriddenMethod, target));

    /// <summary>[DataType] accepts every value.</summary>
    private static bool IsRule(INamedTypeSymbol? type) => type is not null && !Symbols.Is(type, Annotations, "DataTypeAttribute")
        && Storage.Hierarchy(type).Any(static t => Symbols.Is(t, Annotations, "ValidationAttribute"));

    private static bool IsController(INamedTypeSymbol type) => Storage.Hierarchy(type).SelectMany(static t => t.GetAttributes())
        .Any(static a => a.AttributeClass?.Name is "ControllerAttribute" or "ApiControllerAttribute");
}
