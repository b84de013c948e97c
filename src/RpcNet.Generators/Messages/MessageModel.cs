using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Every type that the contracts of a project can reach. The generated code, the diagnostics, the baseline and the schema come from it.
/// </summary>
internal sealed class MessageModel
{
    private const int ManyForeignTypes = 200;

    private readonly TypeTable _types;

    /// <summary>
    /// Creates a model with no more private members than the compilation has loaded. It ends before a type for which to stop.
    /// </summary>
    public MessageModel(
        Compilation compilation, IEnumerable<ITypeSymbol> payloads, Func<ITypeSymbol, bool> stop, CancellationToken cancellationToken)
    {
        _types = new TypeTable(compilation);
        Payloads = [.. payloads.Select(_types.Get).Distinct()];
        var parser = new TypeParser(_types);
        var parsed = 0;
        for (; parsed < _types.All.Count && !stop(_types.All[parsed].Symbol); parsed++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            parser.Parse(_types.All[parsed]);
        }

        IsComplete = parsed == _types.All.Count;

        // Inner types come first, so that of two references to each other, the one back to the parent is left out.
        foreach (var type in _types.All.Where(static t => t.Kind == MessageKind.Object).Reverse())
        {
            Finish(type);
        }
    }

    /// <summary>If false, the model is only good for reporting errors.</summary>
    public bool IsComplete { get; }

    /// <summary>The types of parameters, results and stream items.</summary>
    public IReadOnlyList<MessageType> Payloads { get; }

    /// <summary>The model's symbols belong to this table's compilation, which may be a copy of the project's.</summary>
    public TypeTable Types => _types;

    /// <summary>Creates the model. If it has very many types of other assemblies, their first part may be enough.</summary>
    public static MessageModel Create(
        Compilation compilation, Func<Compilation, IEnumerable<ITypeSymbol>> payloads, Func<MessageModel, bool> isEnough,
            CancellationToken cancellationToken)
    {
        var model = new MessageModel(compilation, payloads(compilation), IsForeign, cancellationToken);
        if (model.IsComplete)
        {
            return model;
        }

        // The compiler loads the private members of other assemblies only on request.
        var whole = compilation.WithOptions(compilation.Options.WithMetadataImportOptions(MetadataImportOptions.All));
        var foreign = 0;
        model = new MessageModel(whole, payloads(whole), IsOneTooMany, cancellationToken);
        return model.IsComplete || isEnough(model) ? model : new MessageModel(whole, payloads(whole), static _ => false, cancellationToken);

        bool IsOneTooMany(ITypeSymbol type)
        {
            foreign += IsForeign(type) ? 1 : 0;
            return foreign > ManyForeignTypes;
        }

        static bool IsForeign(ITypeSymbol type) =>
            type.TypeKind != TypeKind.Enum && Storage.Hierarchy(type).Any(static t => !FrameworkTypes.Contains(t) && !Storage.HasSource(t));
    }

    /// <summary>Finds a type by its <see cref="MessageType.Name"/>, which is what the model of a contract has.</summary>
    public MessageType? Find(string name) => _types.Find(name);

    /// <summary>Makes the decisions about members that depend on other types.</summary>
    private void Finish(MessageType type)
    {
        // A computed collection can be the only way to its items, as in "Items => _state.Items", so it's sent if it can be.
        type.Members.RemoveAll(m => m is { IsComputed: true, Key: null } && (new StorageProof(_types, type).IsHarmful(m.Symbol)
            || (!m.IsFilled
                && MessageType.Reach([m.Type], static t => t.Parts).Any(static t => t.UnsupportedReason is not null || t.IsUntyped))));
        foreach (var member in type.Members.ToList())
        {
            member.IsFilled &= member.Type.Collection is not null;
            type.ExceedsShape |= member is { Setter: not null, Type.Collection.Comparison: not KeyComparison.None } && Bodies.MayHaveComparer(member);
            if (IsComplete && member.ExceedsShape && Obstacles.Find(type, member) is { } obstacle)
            {
                type.Members.Remove(member);

                // A member may be a constant, unless it has a setter, or holds a list or an entity that any code can change.
                var loss = MessageLoss.OfMember(member.Symbol, obstacle);
                var held = Storage.TypeOf(member.Symbol);
                var canChange = member.Symbol is IPropertySymbol { SetMethod: not null } || CollectionForm.Of(held) is { IsMutable: true }
                    || (held.IsReferenceType && member.Type.Members.Count > 0);
                type.Losses.Add(canChange ? loss : loss.IfState(type, member.Fields));
            }
        }
    }
}
