using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Words the one diagnostic for a type of another assembly. It has the rule of its worst cause.</summary>
internal sealed class LibrarySummary(INamedTypeSymbol type, List<MessageLoss> causes, bool isOfPackage, bool hasJson)
{
    /// <summary>The worst comes last.</summary>
    private static readonly DiagnosticDescriptor[] Warnings =
        [Rules.Unproven, Rules.UnknownDerivedType, Rules.HiddenMember, Rules.LostMember, Rules.NeedsConverter];

    public Diagnostic At(Location? member, Location method)
    {
        var worst = causes.OrderByDescending(static c => c.Rule.DefaultSeverity)
            .ThenByDescending(static c => Array.IndexOf(Warnings, c.Rule)).First();
        var place = worst.OfMethod is null ? member ?? method : method;
        var name = type.ToDisplayString(Symbols.Readable);
        var open = type.IsGenericType ? type.ConstructUnboundGenericType() : type;
        var count = causes.Select(static c => c.Subject).Distinct().Count();
        var sentences = worst.At(place).GetMessage(CultureInfo.InvariantCulture).TrimEnd('.').Split([". "], StringSplitOptions.None);
        var keepsAdvice = !isOfPackage && worst.Rule.Id != Rules.NeedsConverter.Id;
        var advice = hasJson ? $"To send '{name}' as its JSON, add [assembly: RpcJson(typeof({open.ToDisplayString(Symbols.Readable)}))]."
            : causes.TrueForAll(static c => c.DependsOnValue) ? "If you send no such value, suppress this warning."
            : string.Format(CultureInfo.InvariantCulture, Rules.AddConverter, name);
        var text = $"{string.Join(". ", keepsAdvice ? sentences : sentences.Take(1))}. "
            + (count > 1 ? $"'{name}' has at least {count - 1} more such {(count == 2 ? "problem" : "problems")}. " : "") + advice;
        var rule = worst.Rule;
        return Diagnostic.Create(
            new DiagnosticDescriptor(rule.Id, rule.Title, "{0}", rule.Category, rule.DefaultSeverity, true, null, rule.HelpLinkUri),
            place,
            hasJson ? ImmutableDictionary<string, string?>.Empty.Add("JsonType", open.ToDisplayString(Symbols.Runtime)) : null,
            text);
    }
}
