using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>
/// Every type that the contracts of a project can reach. The generated code, the diagnostics, the baseline and the schema come from it.
/// </summary>
internal sealed class MessageModel
{
    private readonly TypeTable _types;

    /// <summary>Creates a model with no more private members than the compilation has loaded.</summary>
    public MessageModel(Compilation compilation, IEnumerable<ITypeSymbol> payloads, CancellationToken cancellationToken)
    {
        _types = new TypeTable(compilation);
        Payloads = [.. payloads.Select(_types.Get).Distinct()];
        var parser = new TypeParser(_types);
        for (var i = 0; i < _types.All.Count; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            parser.Parse(_types.All[i]);
        }

        // Inner types come first, so that of two references to each other, the one back to the parent is left out.
        foreach (var type in _types.All.Where(static t => t.Kind == MessageKind.Object).Reverse())
        {
            Finish(type);
        }
    }

    /// <summary>The types of parameters, results and stream items.</summary>
    public IReadOnlyList<MessageType> Payloads { get; }

    /// <summary>The model's symbols belong to this table's compilation, which may be a copy of the project's.</summary>
    public TypeTable Types => _types;

    public static MessageModel Create(Compilation compilation, Func<Compilation, IEnumerable<ITypeSymbol>> payloads, CancellationToken cancellationToken)
    {
        var model = new MessageModel(compilation, payloads(compilation), cancellationToken);
        if (model._types.All.Where(static t => t.Kind is not (MessageKind.Scalar or MessageKind.Enum))
            .SelectMany(static t => Storage.Hierarchy(t.Symbol)).All(static t => FrameworkTypes.Contains(t) || Storage.HasSource(t)))
        {
            return model;
        }

        // The compiler loads the private members of other assemblies only on request.
        var whole = compilation.WithOptions(compilation.Options.WithMetadataImportOptions(MetadataImportOptions.All));
        return new MessageModel(whole, payloads(whole), cancellationToken);
    }

    /// <summary>Finds a type by its <see cref="MessageType.Name"/>, which is what the model of a contract has.</summary>
    public MessageType? Find(string name) => _types.Find(name);

    /// <summary>Makes the decisions about members that depend on other types.</summary>
    private static void Finish(MessageType type)
    {
        foreach (var member in type.Members.ToList())
        {
            member.IsFilled &= member.Type.Collection is not null;
            type.ExceedsShape |= member is { Setter: not null, Type.Collection.Comparison: not KeyComparison.None } && Bodies.MayHaveComparer(member);
            if (member.ExceedsShape && Obstacles.Find(type, member) is { } obstacle)
            {
                type.Members.Remove(member);
                type.Losses.Add(MessageLoss.OfMember(member.Symbol, obstacle));
            }
        }
    }
}
