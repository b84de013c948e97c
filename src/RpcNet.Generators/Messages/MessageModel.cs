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

        foreach (var type in _types.All.Where(static t => t.Kind == MessageKind.Object))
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
            type.ExceedsShape |= member is { Setter: not null, Type.Collection.Comparison: not KeyComparison.None } && MayHaveComparer(member);
            if (member.ExceedsShape && Obstacle(type, member) is { } obstacle)
            {
                type.Members.Remove(member);
                type.Losses.Add(MessageLoss.OfMember(member.Symbol, obstacle));
            }
        }
    }

    private static bool MayHaveComparer(MessageMember member) => Bodies.Initializer(member.Symbol)?.ToString() is not ("[]" or "new()");

    /// <summary>Why sending a member without a public setter could fail calls that work without it.</summary>
    private static string? Obstacle(MessageType owner, MessageMember member)
    {
        var held = MessageType.Reach([member.Type], static t => t.Parts.Except(t.Members.Where(static m => m.ExceedsShape).Select(static m => m.Type))
            .Concat(t.Members.Where(static m => !m.ExceedsShape).Select(static m => m.Type)));
        if (held.Find(static t => t is { Kind: MessageKind.Opaque, NeedsShape: false }) is { } opaque)
        {
            return $"'{opaque.Name}' can't be sent, because {opaque.UnsupportedReason ?? opaque.Losses.FirstOrDefault()?.Explanation}. "
                + "Change the type, add a converter, or add [IgnoreDataMember] to leave the member out";
        }

        return IsReference(member) && MessageAttributes.Policy(member.Symbol) is null
            && MessageType.Reach([member.Type], static t => t.Cases.Select(static c => c.Type)).Any(t => MessageType.Reach(OwnedMembers(t), Owned).Contains(owner))
            ? "it may refer back to the object that holds this one, and a cycle can't be sent. " + MessageLoss.Decide
            : null;

        static bool IsReference(MessageMember member) => member is { ExceedsShape: true, Type: { Kind: MessageKind.Object, Symbol.IsReferenceType: true } };

        static IEnumerable<MessageType> OwnedMembers(MessageType type) => type.Members.Where(static m => !IsReference(m)).Select(static m => m.Type);

        static IEnumerable<MessageType> Owned(MessageType type) =>
            type.Kind == MessageKind.Object ? OwnedMembers(type).Concat(type.Cases.Select(static c => c.Type)) : type.Parts;
    }
}
