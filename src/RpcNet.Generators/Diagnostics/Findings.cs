using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Diagnostics;

/// <summary>Keeps the rule that a loss is an error only if the build is sure of it. A suspected loss is the warning RPCNET039.</summary>
internal static class Findings
{
    private const string SuspectedRule = "SuspectedRule";

    /// <summary>The warning for a loss that <paramref name="rule"/> would report if it were sure.</summary>
    public static Diagnostic Suspect(DiagnosticDescriptor rule, Location place, string subject, string explanation) => Diagnostic.Create(
        Rules.Unproven, place, ImmutableDictionary<string, string?>.Empty.Add(SuspectedRule, rule.Id), subject, explanation);

    /// <summary>The sentence with which a program accepts a loss. It needs no change to the type.</summary>
    public static string Accept(string id) => $"If that's intended, add [SuppressMessage(\"RpcNet\", \"{id}\")] here.";

    /// <summary>The start of a piece of advice, if an attribute in <paramref name="home"/> can't name the type as it is.</summary>
    public static string FirstStep(INamedTypeSymbol type, IAssemblySymbol home) =>
        !SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, home) && !Symbols.References(home, type.ContainingAssembly.Name)
            ? $"move it to {home.Name} and "
            : Symbols.IsAccessible(type) ? "" : "make it internal and ";

    public static string TextOf(Diagnostic diagnostic) => diagnostic.GetMessage(CultureInfo.InvariantCulture).TrimEnd('.') + ".";

    public static Diagnostic Create(DiagnosticDescriptor rule, Location place, ImmutableDictionary<string, string?> properties, string text) =>
        Diagnostic.Create(WithFormat(rule, rule.Id), place, properties, text);

    /// <summary>A program that accepts a loss also accepts the suspicion of it.</summary>
    public static Action<Diagnostic> UnlessAccepted(Compilation compilation, Action<Diagnostic> report) => diagnostic =>
    {
        if (!diagnostic.Properties.TryGetValue(SuspectedRule, out var id) || !IsSuppressed(id!, diagnostic.Location, compilation))
        {
            report(diagnostic);
        }
    };

    private static bool IsSuppressed(string id, Location place, Compilation compilation) => CompilationWithAnalyzers
        .GetEffectiveDiagnostics([Diagnostic.Create(WithFormat(Rules.Unproven, id), place, "")], compilation).All(static d => d.IsSuppressed);

    private static DiagnosticDescriptor WithFormat(DiagnosticDescriptor rule, string id) =>
        new(id, rule.Title, "{0}", rule.Category, rule.DefaultSeverity, isEnabledByDefault: true, description: null, rule.HelpLinkUri);
}
