using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>Finds types with [RpcJson] that need reflection, in a project that's trimmed.</summary>
internal static class JsonReflectionCheck
{
    /// <summary>The SDK sets this property for PublishAot, PublishTrimmed, IsAotCompatible and IsTrimmable.</summary>
    private const string Trimming = "build_property.EnableTrimAnalyzer";

    public static void Check(AnalyzerOptions options, MessageModel model, Payload payload, Action<Diagnostic> report)
    {
        options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue(Trimming, out var value);
        if (!"true".Equals(value, StringComparison.OrdinalIgnoreCase)
            || model.Find(payload.Type.ToDisplayString(Symbols.Readable)) is not { } root)
        {
            return;
        }

        foreach (var type in MessageType.Reach([root], static t => t.Parts)
            .Where(t => t is { Kind: MessageKind.Json, JsonContext: null } && JsonTypes.ConverterOf(model.Types, t.Symbol) is null))
        {
            var properties = ImmutableDictionary<string, string?>.Empty.Add("JsonType", type.Symbol.ToDisplayString(Symbols.Runtime));
            report(Diagnostic.Create(Rules.JsonNeedsContext, payload.Place, properties, type.Name));
        }
    }
}
