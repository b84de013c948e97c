using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Reports a collection class unless it hands its items, as they are, to a collection of .NET and enumerates that one.</summary>
internal static class CollectionProof
{
    private static readonly Value Item = Value.Of("item");

    public static IEnumerable<MessageLoss> Doubts(TypeTable types, MessageType type)
    {
        var symbol = type.Symbol;
        var insert = Storage.Hierarchy(symbol).SelectMany(static t => t.GetMembers("InsertItem")).FirstOrDefault() as IMethodSymbol;
        var stores = type.Collection!.IsMutable
            ? new[] { Implementation(symbol, "ICollection", "Add"), insert }.All(m => IsOfFramework(m) || Stores(m!))
            : type.Collection.Entry is { } entry && (IsOfFramework(entry) || Stores(entry));
        var enumerator = Implementation(symbol, "IEnumerable", "GetEnumerator");
        var shows = IsOfFramework(enumerator) || new Trace(types.Bodies, symbol, enumerator!, Value.Of).Result?.Relation == Relation.Same;
        return stores && shows
            ? [] : [new(Rules.Unproven, symbol, $"it may change its items when they're {(stores ? "enumerated" : "added")}")];

        bool Stores(IMethodSymbol method)
        {
            var trace = new Trace(types.Bodies, symbol, method, Value.Of, [.. method.Parameters.Select(static _ => Item)]);
            var changes = trace.Changes.FindAll(static c => c.Arguments.Length > 1);
            return !trace.IsIncomplete && !trace.Mutated.Contains(Item.Source!) && (changes.Count == 0
                ? trace.State.ChangedFields.Any(key => trace.State[key].IsCarrier)
                : changes.Count == 1
                    && changes[0].Name is "Add" or "AddRange" or "AddLast" or "Enqueue" or "InsertItem" or "set_Item" or ".ctor"
                    && changes[0].Arguments.Skip(1).All(static a => a == Item || a == Item.Member()));
        }
    }

    private static bool IsOfFramework(IMethodSymbol? method) => method is null || FrameworkTypes.Contains(method.ContainingType);

    private static IMethodSymbol? Implementation(ITypeSymbol type, string contract, string method) =>
        type.AllInterfaces.FirstOrDefault(i => Symbols.Is(i, "System.Collections.Generic", contract, 1)) is { } found
            ? type.FindImplementationForInterfaceMember(found.GetMembers(method)[0]) as IMethodSymbol
            : null;
}
