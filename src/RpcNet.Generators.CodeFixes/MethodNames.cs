using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Makes the wire names and the signatures of a contract's methods unique.</summary>
internal static class MethodNames
{
    /// <summary>Compares names, because the symbols can be from different compilations.</summary>
    public static bool Includes(INamedTypeSymbol contract, INamedTypeSymbol part) => contract.AllInterfaces.Prepend(contract).Any(i =>
        i.OriginalDefinition.ToString() == part.OriginalDefinition.ToString() && i.ContainingAssembly.Name == part.ContainingAssembly.Name);

    public static string Capitalize(string name) => Regex.Replace(name, "^.", first => first.Value.ToUpperInvariant());

    public static void Assign(List<MethodPlan> methods, List<INamedTypeSymbol> contracts)
    {
        // The first method keeps its name, so those that are most likely to be deployed come first.
        var ordered = methods.OrderBy(m => m.IsEditable)
            .ThenBy(m => m.IsInvalid)
            .ThenByDescending(m => ContractsWith(m).Count())
            .ThenBy(m => m.Method.ContainingType.AllInterfaces.Length)
            .ToList();
        foreach (var method in ordered.Where(m => m.IsEditable))
        {
            // A method with a body has no wire name, but it can be in the way of a changed signature.
            var earlier = ordered.TakeWhile(m => m != method).Where(m => m.Method.IsAbstract || method.IsInvalid).ToList();
            var twin = earlier.Find(m => m.Name == method.Name && HaveSameParameters(m, method));
            var rival = earlier.Find(m => m.Method.IsAbstract && m.WireName == method.WireName) ?? twin;
            if (rival is not null && CanRename(method, rival))
            {
                var name = Candidates(method, rival).First(n => !methods.Any(m => m.WireName == n || m.Stem == n));
                var hasAttributes = method.Method.ContainingModule.ReferencedAssemblies.Any(a => a.Name == "RpcNet.Abstractions");
                method.IsReplaced |= twin is not null || !hasAttributes;
                method.NewWireName = !method.IsReplaced || method.DeclaredWireName == rival.WireName ? name : null;
                method.Stem = method.IsReplaced ? name : method.Stem;
            }
        }

        foreach (var method in methods)
        {
            method.AddsToken &= !methods.Any(m => m != method && m.Name == method.Name && AcceptsArgumentsOf(m, method));
        }

        IEnumerable<INamedTypeSymbol> ContractsWith(MethodPlan method) => contracts.Where(c => Includes(c, method.Method.ContainingType));

        // A contract that has a valid method without its rival may be deployed. IBase<int> and IBase<string> share one declaration.
        bool CanRename(MethodPlan method, MethodPlan rival) =>
            (method.IsInvalid || ContractsWith(method).All(c => Includes(c, rival.Method.ContainingType)))
            && !SymbolEqualityComparer.Default.Equals(method.Method.OriginalDefinition, rival.Method.OriginalDefinition);
    }

    private static bool HaveSameParameters(MethodPlan first, MethodPlan second) => Types(first).SequenceEqual(Types(second))
        && (second.IsInvalid || first.Method.Parameters.Length == second.Method.Parameters.Length);

    /// <summary>If so, another optional parameter would make calls of the method ambiguous.</summary>
    private static bool AcceptsArgumentsOf(MethodPlan overload, MethodPlan method) =>
        Types(overload).Take(method.Inputs.Count()).SequenceEqual(Types(method))
        && overload.Inputs.Skip(method.Inputs.Count()).All(p => p.IsOptional || p.IsParams);

    private static IEnumerable<string> Types(MethodPlan method) => method.Inputs.Select(p =>
        MethodPlan.SpanItem(p) is { } item ? $"{item}[]" : p.Type.WithNullableAnnotation(NullableAnnotation.None).ToString());

    private static IEnumerable<string> Candidates(MethodPlan method, MethodPlan rival)
    {
        IEnumerable<string>[] differences =
        [
            method.Inputs.Select(p => p.Name).Except(rival.Inputs.Select(p => p.Name)),
            method.Inputs.Select(p => p.Type.Name).Except(rival.Inputs.Select(p => p.Type.Name)),
            method.Inputs.Select(p => p.Name),
        ];
        return differences.Select(words => string.Join("And", words.Take(3).Select(Capitalize)))
            .Where(suffix => Regex.IsMatch(suffix, "^[A-Za-z0-9_]{1,100}$"))
            .Select(suffix => method.Stem + (Regex.IsMatch(method.Stem, "By[A-Z]") ? "With" : "By") + suffix)
            .Concat(Enumerable.Range(2, int.MaxValue - 2).Select(number => method.Stem + number));
    }
}
