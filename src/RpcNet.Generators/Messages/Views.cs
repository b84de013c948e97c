using Microsoft.CodeAnalysis;
using RpcNet.Generators.Code;

namespace RpcNet.Generators.Messages;

/// <summary>Recognizes two members that are forms of one value, such as a TimeSpan and its text.</summary>
internal static class Views
{
    /// <summary>Whether members that aren't hidden get and set every field of this one, so that it holds no secret.</summary>
    public static bool IsShownByOthers(TypeTable types, MessageType type, MessageMember hidden, Func<MessageMember, bool> isHidden)
    {
        var others = type.Members.FindAll(m => m != hidden && !isHidden(m));
        return Written(hidden) is { Count: > 0 } fields
            && fields.TrueForAll(field => others.Exists(m => Written(m).Contains(field) && Reads(m, field)));

        List<string> Written(MessageMember member) =>
            Storage.Setter(member.Symbol as IPropertySymbol) is { } setter
            && new Trace(types.Bodies, type.Symbol, setter, static _ => Value.Independent, Value.Of("value")).State is var state
                ? [.. state.ChangedFields.Where(field => state[field].Source is not null)]
                : member.Fields.ConvertAll(Value.KeyOf);

        bool Reads(MessageMember member, string field) => member.Symbol is not IPropertySymbol property
            || (Storage.Getter(property) is { } getter
                && new Trace(types.Bodies, type.Symbol, getter, k => k == field ? Value.Of(k) : Value.Independent).Result?.Source == field);
    }
}
