using Microsoft.CodeAnalysis;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Analysis;

/// <summary>Finds classes of this project that derive from a message of another assembly's contract. Safe for concurrent use.</summary>
internal sealed class ForeignBaseCheck(Compilation compilation)
{
    private readonly Lazy<Foreign> _messages = new(() => FindMessages(compilation));

    public void Check(INamedTypeSymbol type, Action<Diagnostic> report)
    {
        var loss = Storage.Hierarchy(type).Where(IsOfAnotherApplicationAssembly)
            .SelectMany(other => _messages.Value.ByName[other.OriginalDefinition.ToDisplayString(Symbols.Readable)])
            .Select(message => _messages.Value.Derived.Check(type, message.Type, message.Payload)).FirstOrDefault(static l => l is not null);
        if (loss is not null)
        {
            report(loss.At(Symbols.LocationOf(type)));
        }
    }

    private bool IsOfAnotherApplicationAssembly(INamedTypeSymbol type) =>
        !FrameworkTypes.Contains(type) && type.ContainingAssembly.Name is not ("RpcNet.Abstractions" or "RpcNet.Core")
        && !SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, compilation.Assembly);

    private static Foreign FindMessages(Compilation compilation)
    {
        var payloads = compilation.SourceModule.ReferencedAssemblySymbols
            .Where(static a => Symbols.References(a, "RpcNet.Abstractions"))
            .SelectMany(a => ContractMessages.Payloads(a, compilation, CancellationToken.None))
            .ToList();
        var model = new MessageModel(compilation, payloads.Select(static p => p.Type), static _ => false, CancellationToken.None);
        var seen = new HashSet<MessageType>();
        var byName = payloads.SelectMany(
            p => MessageType.Reach([model.Types.Get(p.Type)], t => t.Parts.Where(seen.Add)).Select(t => (Type: t, p)))
            .ToLookup(static m => m.Type.Symbol.OriginalDefinition.ToDisplayString(Symbols.Readable));
        return new(byName, new DerivedTypeCheck(model));
    }

    private sealed record Foreign(ILookup<string, (MessageType Type, Payload Payload)> ByName, DerivedTypeCheck Derived);
}
