using System.Globalization;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Words the one diagnostic for a type of another assembly. It has the rule of its worst cause, and is sure if any cause is.</summary>
internal sealed class LibrarySummary(INamedTypeSymbol type, List<MessageLoss> causes, bool isOfPackage, bool hasJson)
{
    /// <summary>The worst comes last. Any other rule says that no value can be sent, which is worse still.</summary>
    private static readonly DiagnosticDescriptor[] Losses =
        [Rules.UntypedValue, Rules.Unproven, Rules.UnknownDerivedType, Rules.HiddenMember, Rules.LostMember, Rules.NeedsConverter];

    public Diagnostic At(Location? member, Location method)
    {
        var ranked = causes.OrderByDescending(static c => Losses.Contains(c.Rule) ? Array.IndexOf(Losses, c.Rule) : Losses.Length).ToList();
        var worst = ranked[0];
        var shown = ranked.Find(static c => c.IsError) ?? worst;
        var place = worst.OfMethod is null ? member ?? method : method;
        var name = type.ToDisplayString(Symbols.Readable);
        var open = type.IsGenericType ? type.ConstructUnboundGenericType() : type;
        var count = causes.Select(static c => c.Subject).Distinct().Count();
        var single = shown.At(place);
        var rule = shown.IsError ? worst.Rule : single.Descriptor;

        var sentences = Findings.TextOf(single).TrimEnd('.').Split([". "], StringSplitOptions.None);
        var keepsAdvice = !isOfPackage && shown.JsonType is null && shown.Rule.Id != Rules.NeedsConverter.Id;
        List<string> text = [.. sentences.Take(keepsAdvice ? sentences.Length : 1).Select(static s => s + ".")];
        text.RemoveAll(s => s == Findings.Accept(shown.Rule.Id));
        if (count > 1)
        {
            text.Add($"'{name}' has at least {count - 1} more such {(count == 2 ? "problem" : "problems")}.");
        }

        if (hasJson || shown.JsonType is not null)
        {
            text.Add($"To send '{name}' as its JSON, add [assembly: RpcJson(typeof({open.ToDisplayString(Symbols.Readable)}))].");
        }
        else if (!causes.TrueForAll(static c => c.DependsOnValue))
        {
            text.Add(string.Format(CultureInfo.InvariantCulture, Rules.AddConverter, name));
        }
        else if (!shown.IsError)
        {
            text.Add("If you send no such value, suppress this warning.");
        }

        if (shown.IsError && Losses.Contains(rule))
        {
            text.Add(Findings.Accept(rule.Id));
        }

        var properties = hasJson ? single.Properties.SetItem("JsonType", open.ToDisplayString(Symbols.Runtime)) : single.Properties;
        return Findings.Create(rule, place, properties, string.Join(" ", text));
    }
}
