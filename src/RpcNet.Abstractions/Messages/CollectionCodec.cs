using System.ComponentModel;

namespace RpcNet.Messages;

/// <summary>The base of the codecs for lists, sets and dictionaries. For generated code only.</summary>
/// <typeparam name="T">The collection.</typeparam>
/// <typeparam name="TItem">Its item, which is a pair for a dictionary.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class CollectionCodec<T, TItem> : MessageCodec<T>
{
    /// <summary>Without an <see cref="AllocationLimit"/>, room for more items is allocated only as they're read.</summary>
    private protected const int MaxPreallocation = 4096;

    private readonly bool _isMap;

    private protected CollectionCodec(bool isMap) => _isMap = isMap;

    private protected abstract MessageCodec<TItem> Item { get; }

    /// <inheritdoc/>
    public override void Write(ref MessageWriter writer, T value)
    {
        // A copy has a count that's right, even if the collection is a query or another thread changes it.
        var items = ItemsOf(value);
        if (items.IsNull)
        {
            writer.WriteNil();
            return;
        }

        WriteAll(ref writer, items.Span, value);
        items.Release();
    }

    /// <inheritdoc/>
    public override T Read(ref MessageReader reader) => Create(ReadItems(ref reader), default!);

    /// <summary>Reads the items, which must be passed once to <see cref="Create"/> or to a <see cref="Fill"/> that succeeds.</summary>
    public MessageItems<TItem> ReadItems(ref MessageReader reader) => reader.TryReadNil() ? default : ReadItems(ref reader, reader.ReadHeader(_isMap));

    /// <summary>Copies the items of a collection.</summary>
    public abstract MessageItems<TItem> ItemsOf(T value);

    /// <summary>Creates a collection that compares its keys as <paramref name="initial"/> does, which may be null.</summary>
    public abstract T Create(MessageItems<TItem> items, T initial);

    /// <summary>Replaces the content of <paramref name="target"/>. Returns false if it's read-only, or if it or the items are null.</summary>
    public virtual bool Fill(MessageItems<TItem> items, T target)
    {
        if (items.IsNull || !items.TryFill(target))
        {
            return false;
        }

        items.Release();
        LostItems.Check<T, TItem>(target, items.Count);
        return true;
    }

    private protected static MessageItems<TItem> Copy<TEnumerator>(TEnumerator enumerator, int expected)
        where TEnumerator : IEnumerator<TItem>
    {
        var items = new MessageItems<TItem>(expected);
        try
        {
            while (enumerator.MoveNext())
            {
                items.Add(enumerator.Current);
            }
        }
        finally
        {
            enumerator.Dispose();
        }

        return items;
    }

    private protected void WriteAll(ref MessageWriter writer, ReadOnlySpan<TItem> items, T owner)
    {
        writer.Enter();
        writer.WriteHeader(_isMap, items.Length);
        writer.ExpectsRepeats |= items.Length >= OmittedNames.MinItems;
        var (codec, i) = (Item, 0);
        try
        {
            for (; i < items.Length; i++)
            {
                codec.Write(ref writer, items[i]);
            }
        }
        catch (Exception) when (writer.Path.AddIndex(i, owner))
        {
            throw;
        }

        writer.Leave();
    }

    private protected MessageItems<TItem> ReadItems(ref MessageReader reader, int count)
    {
        reader.Enter();

        // The garbage of a growing buffer would count toward the limit.
        var capacity = reader.IsLimited ? count : Math.Min(count, MaxPreallocation);
        var (codec, items) = (Item, new MessageItems<TItem>(capacity));
        try
        {
            while (items.Count < count)
            {
                items.Add(codec.Read(ref reader));
                reader.CheckAllocationsAfter(items.Count);
            }
        }
        catch (Exception) when (reader.Path.AddIndex(items.Count))
        {
            throw;
        }

        reader.Leave();
        return items;
    }
}
