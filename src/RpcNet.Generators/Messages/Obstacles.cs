using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Messages;

/// <summary>Finds members without a public setter that could break calls that work without them. Their author decides.</summary>
internal static class Obstacles
{
    /// <summary>Returns the reason and what to do; null if the member can travel.</summary>
    public static string? Find(MessageType owner, MessageMember member)
    {
        var parts = MessageType.Reach([member.Type], t => Parts(t, static m => !m.ExceedsShape));
        if (parts.Find(static t => t is { Kind: MessageKind.Opaque, NeedsShape: false }) is { } opaque)
        {
            return $"'{opaque.Name}' can't be sent, because {opaque.UnsupportedReason ?? opaque.Losses.FirstOrDefault()?.Explanation}. "
                + "Change the type, add a converter, or add [IgnoreDataMember] to leave the member out";
        }

        if (MessageAttributes.Policy(member.Symbol) is not null)
        {
            return null;
        }

        if (parts.Exists(static t => t.IsUntyped))
        {
            return "it's left out, because it has no public setter, and an 'object' in it may hold a value that fails the call. " + MessageLoss.Decide;
        }

        if (member.Type.Element?.Members.Find(m => m.Type == owner && !m.ExceedsShape) is { } back)
        {
            return $"it's left out, because its items may refer back with '{back.Symbol.Name}', and a cycle can't be sent. Add [IgnoreDataMember] to one of the two, or [PropertyShape] to send it";
        }

        return !IsReference(member) ? null
            : MayReferBack(owner, member.Type) ? "it's left out, because it may refer back to the object that holds this one, and a cycle can't be sent. " + MessageLoss.Decide
            : MayBeObserved(member) ? "it's left out, because the constructor may subscribe to its events, and the receiver would replace it afterwards. " + MessageLoss.Decide
            : null;
    }

    private static bool IsReference(MessageMember member) => member is { ExceedsShape: true, Type: { Kind: MessageKind.Object, Symbol.IsReferenceType: true } };

    private static bool MayReferBack(MessageType owner, MessageType target) =>
        (target != owner && target.Members.Any(m => m.Type == owner))
        || MessageType.Reach(
            MessageType.Reach([target], static t => t.Cases.Select(static c => c.Type)).SelectMany(static t => t.Members).Where(static m => !IsReference(m)).Select(static m => m.Type),
            t => Parts(t, static m => !IsReference(m))).Contains(owner);

    private static bool MayBeObserved(MessageMember member) =>
        !member.HasSetterBody
        && Storage.Hierarchy(member.Type.Symbol).SelectMany(static t => t.GetMembers()).Any(static m => m is IEventSymbol)
        && (!Storage.HasSource(member.Symbol) || member.Symbol.ContainingType.GetMembers().Any(static m => Bodies.Declares(m, "+=")));

    private static IEnumerable<MessageType> Parts(MessageType type, Func<MessageMember, bool> follow) =>
        type.Kind == MessageKind.Object ? type.Members.Where(follow).Select(static m => m.Type).Concat(type.Cases.Select(static c => c.Type)) : type.Parts;
}
