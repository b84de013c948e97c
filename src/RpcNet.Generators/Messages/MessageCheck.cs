using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Reports each cause once, where one change fixes it: at a member of this project, or at the outermost type of another assembly.
/// </summary>
internal sealed class MessageCheck(Compilation compilation, MessageModel model)
{
    /// <summary>With more causes, one converter for the outer type is less work than one for each inner type.</summary>
    private const int MaxSingleCauses = 8;

    private readonly PartCheck _parts = new(compilation, model);
    private readonly HashSet<MessagePart> _seen = [];
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);

    /// <summary>Reports what earlier payloads haven't.</summary>
    public void Check(Payload payload, Action<Diagnostic> report)
    {
        if (model.Find(payload.Type.ToDisplayString(Symbols.Readable)) is { } root)
        {
            new MessagePart(root, Member: null, payload.IsStrict, MessageAttributes.HoldsOnlyMessagePackCSharp(root.Symbol))
                .Walk(_seen, part => Visit(part, payload, report));
        }
    }

    /// <summary>Returns the parts that remain to be checked.</summary>
    private IEnumerable<MessagePart> Visit(MessagePart part, Payload payload, Action<Diagnostic> report)
    {
        var type = part.Type.Symbol;
        var losses = Losses(part, payload);
        var isForeign = !FrameworkTypes.Contains(type) && _parts.Editable(type) is null
            && !part.InMessagePackCSharp
            && part.Type is { Kind: not (MessageKind.Attributed or MessageKind.Json), IsProtobuf: false };
        if (isForeign && Summarize(part, losses, payload, report) is { } rest)
        {
            return rest;
        }

        foreach (var loss in losses)
        {
            // A derived class is reported at its declaration, so that accepting it accepts no other.
            var place = loss.OfMethod is null ? _parts.Editable(loss.Symbol) ?? _parts.Editable(part.Member?.Symbol)
                : loss.Rule.Id == Rules.UnknownDerivedType.Id ? _parts.Editable(loss.Symbol)
                : null;
            var isFixedAtMethod = FrameworkTypes.Contains(type) && part.Member is null && loss.Rule.Id != Rules.NeedsConverter.Id;
            var cause = isFixedAtMethod ? payload.Place.ToString() : loss.Symbol.OriginalDefinition.ToString();
            var isOfType = part.Type.UnsupportedReason is not null && !FrameworkTypes.Contains(type);
            var diagnostic = loss.At(place ?? payload.Place, isEditable: _parts.Editable(loss.Symbol) is not null);
            Once($"{(isOfType ? "" : cause)} {loss.Explanation}", diagnostic, report);
        }

        return part.Next();
    }

    /// <summary>
    /// Reports all causes within a type as one, if its JSON or a converter for it would fix them. Otherwise returns null.
    /// </summary>
    private List<MessagePart>? Summarize(MessagePart part, List<MessageLoss> own, Payload payload, Action<Diagnostic> report)
    {
        // The application has chosen the type arguments, so they get their own diagnostics.
        var type = (INamedTypeSymbol)part.Type.Symbol;
        var arguments = new HashSet<ISymbol>(Symbols.AllTypeArguments(type), SymbolEqualityComparer.Default);
        var within = part.Walk([], p => arguments.Contains(p.Type.Symbol) ? [] : p.Next()).ToLookup(p => arguments.Contains(p.Type.Symbol));
        var causes = own.Concat(within[false].SelectMany(p => Losses(p, payload)))
            .GroupBy(static l => (l.Rule.Id, l.Symbol.OriginalDefinition.ToString()))
            .Select(static g => g.OrderByDescending(static l => l.IsError).First()).ToList();
        var isNear =
            causes.Any(c => !c.DependsOnValue && (own.Contains(c) || c.Symbol.ContainingAssembly?.Name == type.ContainingAssembly.Name));
        var hasJson = isNear && !causes.Any(RemainsInJson) && JsonTypes.CanTravel(model.Types, type);
        var isOfPackage = model.Types.IsOfPackage(type);
        var needsConverter =
            own.Any(l => isOfPackage || l.Rule.Id == Rules.NeedsConverter.Id) || (isOfPackage && causes.Count > MaxSingleCauses);
        if (!hasJson && !needsConverter)
        {
            return null;
        }

        var summary = new LibrarySummary(type, causes, isOfPackage, hasJson);
        Once(type.OriginalDefinition.ToString(), summary.At(_parts.Editable(part.Member?.Symbol), payload.Place), report);
        return [.. within[true]];
    }

    /// <summary>System.Text.Json calls the same accessors and constructors, unless the type has a converter.</summary>
    private static bool RemainsInJson(MessageLoss cause) =>
        cause.Rule.Id == Rules.Unproven.Id && !JsonTypes.HasConverter(cause.Symbol as ITypeSymbol ?? cause.Symbol.ContainingType);

    /// <summary>A rule that the project has turned off must not stand for other causes.</summary>
    private List<MessageLoss> Losses(MessagePart part, Payload payload) =>
    [
        .. _parts.Check(part, payload)
            .Where(l => !IsOff(l.Rule) && !(l.IsSuspected && IsOff(Rules.Unproven))),
    ];

    private bool IsOff(DiagnosticDescriptor rule) =>
        compilation.Options.SpecificDiagnosticOptions.GetValueOrDefault(rule.Id) == ReportDiagnostic.Suppress;

    private void Once(string cause, Diagnostic diagnostic, Action<Diagnostic> report)
    {
        var isNew = _reported.Add($"{diagnostic.Id} {cause}");
        if (isNew)
        {
            report(diagnostic);
        }
    }
}
