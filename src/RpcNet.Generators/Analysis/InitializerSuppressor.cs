using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace RpcNet.Generators.Analysis;

/// <summary>Hides Nerdbank.MessagePack's warning about initializers, which matters only to a serializer that omits default values.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class InitializerSuppressor : DiagnosticSuppressor
{
    private static readonly SuppressionDescriptor Rule = new("RPCNETS001", "NBMsgPack110", "RpcNet sends every member, also one with its default value.");

    /// <inheritdoc/>
    public override ImmutableArray<SuppressionDescriptor> SupportedSuppressions { get; } = [Rule];

    /// <inheritdoc/>
    public override void ReportSuppressions(SuppressionAnalysisContext context)
    {
        if (!context.Compilation.SyntaxTrees.Any(t => t.GetText(context.CancellationToken).ToString().Contains("SerializeDefaultValues")))
        {
            foreach (var diagnostic in context.ReportedDiagnostics)
            {
                context.ReportSuppression(Suppression.Create(Rule, diagnostic));
            }
        }
    }
}
