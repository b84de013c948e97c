using System.Collections;
using System.ComponentModel;

namespace RpcNet.Messages;

/// <summary>
/// A collection never loses an item. It's sent without its comparer, so the receiver's can take two items for one. For
/// serializers only.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LostItems
{
    private const string Advice = "Send distinct items, or declare a list";

    /// <summary>Checks a collection that has been made from the items of a message.</summary>
    /// <exception cref="InvalidDataException">It has fewer items than the message.</exception>
    public static void Check(IEnumerable collection, int sent)
    {
        if ((collection as ICollection)?.Count == sent)
        {
            return;
        }

        var items = collection.GetEnumerator();
        using var disposable = items as IDisposable;
        for (var kept = 0; kept < sent; kept++)
        {
            if (!items.MoveNext())
            {
                var name = MessagePath.NameOf(collection.GetType());
                throw new InvalidDataException(FormattableString.Invariant(
                    $"The receiver's {name} would keep only {kept} of {sent} items, because it takes some for equal. {Advice}"));
            }
        }
    }

    /// <summary>The same, without enumerating a set.</summary>
    internal static void Check<T, TItem>(T collection, int sent)
    {
        if (collection is IEnumerable items && (items as ICollection<TItem>)?.Count != sent)
        {
            Check(items, sent);
        }
    }
}
