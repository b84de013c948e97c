using System.Collections;

namespace RpcNet.Messages;

/// <summary>A collection within an object. It isn't generic, because native AOT would compile it for hundreds of kinds.</summary>
internal sealed class UntypedCollection(string name, Type type, Func<ICollection> create, Func<ICollection, object>? finish = null)
    : UntypedKind(name, type)
{
    public override void Write(ref MessageWriter writer, object? value)
    {
        if (value is not ICollection collection)
        {
            writer.WriteNil();
            return;
        }

        // An item of a derived class would arrive without its own members.
        if (value.GetType() != Type)
        {
            throw new NotSupportedException($"'object' can't carry a {value.GetType()} in place of its base type");
        }

        var items = value is IDictionary map ? map.GetEnumerator() : collection.GetEnumerator();
        var entry = items as IDictionaryEnumerator;
        var index = 0;
        writer.Enter();
        writer.WriteHeader(Key is not null, collection.Count);
        try
        {
            for (; items.MoveNext(); index++)
            {
                Key?.Write(ref writer, entry!.Key);
                Element!.Write(ref writer, entry is null ? items.Current : entry.Value);
            }
        }
        catch (Exception) when (writer.Path.AddIndex(index, value))
        {
            throw;
        }

        writer.Leave();
    }

    public override object? Read(ref MessageReader reader)
    {
        if (reader.TryReadNil())
        {
            return null;
        }

        reader.Enter();
        var items = create();
        for (var left = reader.ReadHeader(Key is not null); left > 0; left--)
        {
            (items as IDictionary)?.Add(Key!.Read(ref reader)!, Element!.Read(ref reader));
            (items as IList)?.Add(Element!.Read(ref reader));
            reader.CheckAllocations();
        }

        reader.Leave();
        return finish?.Invoke(items) ?? items;
    }
}
