using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>Finds what contracts send.</summary>
internal static class ContractMessages
{
    /// <summary>Creates the model of all messages of a project's contracts.</summary>
    public static MessageModel Of(Compilation compilation, CancellationToken cancellationToken) =>
        MessageModel.Create(
            compilation, c => Payloads(c.Assembly, c, cancellationToken).Concat(UntypedCalls.Payloads(c, cancellationToken)).Select(static p => p.Type), cancellationToken);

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
