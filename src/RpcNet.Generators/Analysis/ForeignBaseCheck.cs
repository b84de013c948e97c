using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>Finds classes of this project that derive from a message of another assembly's contract. Safe for concurrent use.</summary>
internal sealed class ForeignBaseCheck(Compilation compilation)
{
    private readonly Lazy<Dictionary<string, (MessageType Type, Payload Payload)>> _messages = new(() => FindMessages(compilation));

    public void Check(INamedTypeSymbol type, Action<Diagnostic> report)
    {
        foreach (var other in Storage.Hierarchy(type).Where(IsOfAnotherApplicationAssembly))
        {
            if (_messages.Value.TryGetValue(other.OriginalDefinition.ToDisplayString(Symbols.Readable), out var message)
                && DerivedTypeCheck.Check(type, message.Type, message.Payload with { Place = Symbols.LocationOf(type) }, report))
            {
                return;
            }
        }
    }

    private bool IsOfAnotherApplicationAssembly(INamedTypeSymbol type) =>
        !FrameworkTypes.Contains(type) && !type.ContainingAssembly.Name.StartsWith("Microsoft.", StringComparison.Ordinal)
        && type.ContainingAssembly.Name is not ("RpcNet.Abstractions" or "RpcNet.Core")
        && !SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, compilation.Assembly);

    private static Dictionary<string, (MessageType, Payload)> FindMessages(Compilation compilation)
    {
        var payloads = compilation.SourceModule.ReferencedAssemblySymbols
            .Where(static a => a.Modules.First().ReferencedAssemblies.Any(static r => r.Name == "RpcNet.Abstractions"))
            .SelectMany(a => ContractMessages.Payloads(a, compilation, CancellationToken.None))
            .ToList();
        var model = new MessageModel(compilation, payloads.Select(static p => p.Type), CancellationToken.None);
        var messages = new Dictionary<string, (MessageType, Payload)>(StringComparer.Ordinal);
        var seen = new HashSet<MessageType>();
        foreach (var payload in payloads)
        {
            foreach (var type in MessageType.Reach([model.Types.Get(payload.Type)], t => t.Parts.Where(seen.Add)))
            {
                messages[type.Symbol.OriginalDefinition.ToDisplayString(Symbols.Readable)] = (type, payload);
            }
        }

        return messages;
    }
}
