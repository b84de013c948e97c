using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Tells a sender that it has written null in a member that's declared without "?".</summary>
/// <remarks>
/// Writing doesn't fail, because some receivers read such a message. The sender calls <see cref="Clear"/>, serializes,
/// and reads <see cref="First"/> on the same thread. That also works through an application's wrapper of the serializer.
/// </remarks>
internal static class NullMembers
{
    public const string Advice =
        "Give the member a value, declare it with '?', or set AllowNullMembers = true in the contract's [RpcService].";

    private const string Refusal = " is null, but the member is declared without '?'";

    /// <summary>The first such member since <see cref="Clear"/>, as in "Order.Customer"; null if there was none.</summary>
    [field: ThreadStatic]
    public static string? First { get; private set; }

    /// <summary>Whether <see cref="Note"/> has an effect.</summary>
    public static bool IsNoting => First is null && !MessageOptions.Current.AllowNullMembers;

    public static void Clear() => First = null;

    public static void Note(Type owner, string member)
    {
        if (IsNoting)
        {
            First = $"{MessagePath.NameOf(owner)}.{member}";
        }
    }

    /// <summary>Refuses such a null at the receiver, unless the contract allows it.</summary>
    public static void ThrowUnlessAllowed(string subject)
    {
        if (!MessageOptions.Current.AllowNullMembers)
        {
            throw new InvalidDataException(subject + Refusal);
        }
    }

    /// <summary>Whether RpcNet or Nerdbank.MessagePack has refused such a null.</summary>
    public static bool IsRefusal(Exception error) => error.Message.EndsWith(Refusal, StringComparison.Ordinal)
        || error is MessagePackSerializationException { Code: MessagePackSerializationException.ErrorCode.DisallowedNullValue };
}
