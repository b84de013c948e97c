using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>Finds what contracts send.</summary>
internal static class ContractMessages
{
    /// <summary>Creates the model of all messages of a project's contracts.</summary>
    public static MessageModel Of(Compilation compilation, CancellationToken cancellationToken) =>
        MessageModel.Create(
            compilation, c => Payloads(c, cancellationToken).Select(static p => p.Type), static _ => false, cancellationToken);

    /// <summary>Stops early in a large library whose type can't be sent. The type's JSON will replace all that's within it.</summary>
    public static MessageModel UnlessRefused(Compilation compilation, CancellationToken cancellationToken) => MessageModel.Create(
        compilation,
        c => Payloads(c, cancellationToken).Select(static p => p.Type),
        part => CompilationWithAnalyzers.GetEffectiveDiagnostics(Check(compilation, part, cancellationToken), compilation).Any(static d =>
            d is { Severity: DiagnosticSeverity.Error, IsSuppressed: false } && d.Id == Rules.UnserializableType.Id
            && d.Properties.ContainsKey("JsonType")),
        cancellationToken);

    /// <summary>Checks the payloads in a fixed order, so that a cause is reported at the same place in every build.</summary>
    public static List<Diagnostic> Check(Compilation compilation, MessageModel model, CancellationToken cancellationToken)
    {
        var diagnostics = new List<Diagnostic>();
        var check = new MessageCheck(compilation, model);
        foreach (var payload in Payloads(compilation, cancellationToken)
            .OrderBy(static p => p.Place.SourceTree is { } tree && Bodies.IsGenerated(tree)))
        {
            check.Check(payload, diagnostics.Add);
        }

        return diagnostics;
    }

    public static IEnumerable<Payload> Payloads(Compilation compilation, CancellationToken cancellationToken) =>
        Payloads(compilation.Assembly, compilation, cancellationToken).Concat(UntypedCalls.Payloads(compilation, cancellationToken));

    public static List<Payload> Payloads(IAssemblySymbol assembly, Compilation compilation, CancellationToken cancellationToken)
    {
        var payloads = new List<Payload>();
        foreach (var type in Symbols.Types(assembly).Where(static t => t.TypeKind == TypeKind.Interface))
        {
            if (Symbols.Attribute(type, Symbols.RpcService) is { } service)
            {
                ContractParser.Parse(type, service, compilation, report: null, payloads.Add, cancellationToken);
            }
        }

        return payloads;
    }
}
