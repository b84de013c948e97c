using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;

namespace RpcNet.Generators.Messages;

/// <summary>A type at one place of a payload.</summary>
/// <param name="Type">The type.</param>
/// <param name="Member">The nearest member outside of .NET's own types that holds it.</param>
/// <param name="IsStrict">Whether a type that can't be sent is an error here. Otherwise it's a warning.</param>
/// <param name="InMessagePackCSharp">Whether MessagePack-CSharp writes what's around it.</param>
/// <param name="IsCase">Whether it's a derived type, so that those below it have been checked with its base type.</param>
internal sealed record MessagePart(MessageType Type, MessageMember? Member, bool IsStrict, bool InMessagePackCSharp, bool IsCase = false)
{
    /// <summary>Equal for parts with the same findings. A type of .NET is checked for each member, because the fix belongs there.</summary>
    public MessagePart Identity => FrameworkTypes.Contains(Type.Symbol) ? this : this with { Member = null };

    public IEnumerable<MessagePart> Next()
    {
        // A converter would replace the parts, but not the application's types in a wrapper.
        if (Type is { Kind: MessageKind.Object, Symbol: INamedTypeSymbol { IsValueType: true, Arity: 0 } }
            && Type.Losses.Any(static l => l.Rule.Id == Rules.NeedsConverter.Id))
        {
            return [];
        }

        var inner = this with { IsCase = false, InMessagePackCSharp = InMessagePackCSharp || Type.Kind == MessageKind.Attributed };
        var isOwn = !FrameworkTypes.Contains(Type.Symbol);
        var areMembersStrict = IsStrict && CollectionForm.ItemOf(Type.Symbol) is null;
        return new[] { Type.Key, Type.Element }.OfType<MessageType>().Select(t => inner with { Type = t, IsStrict = IsStrict && !isOwn })
            .Concat(Type.Members.Select(
                m => inner with { Type = m.Type, Member = isOwn ? m : Member, IsStrict = areMembersStrict && !m.ExceedsShape }))
            .Concat(Type.Cases.Select(c => inner with { Type = c.Type, IsStrict = false, IsCase = true }))
            .Where(static p => p.Type is not { Kind: MessageKind.Scalar, Losses.Count: 0, ExceedsShape: false });
    }

    /// <summary>Returns this part and all that <paramref name="next"/> leads to, nearest first, except those that were seen.</summary>
    public List<MessagePart> Walk(HashSet<MessagePart> seen, Func<MessagePart, IEnumerable<MessagePart>> next)
    {
        List<MessagePart> all = [this];
        seen.Add(Identity);
        for (var i = 0; i < all.Count; i++)
        {
            all.AddRange(next(all[i]).Where(p => seen.Add(p.Identity)));
        }

        return all;
    }
}
