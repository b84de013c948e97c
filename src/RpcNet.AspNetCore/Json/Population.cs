using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>Gives a request's value to a member without a setter. A collection keeps its instance. The visit returns the owner.</summary>
/// <param name="owner">The object that has the member.</param>
/// <param name="bytes">The value's MessagePack.</param>
/// <param name="read">Reads the whole value.</param>
internal sealed class Population(object owner, ReadOnlyMemory<byte> bytes, Func<object?> read) : TypeShapeVisitor
{
    private ReadOnlyMemory<byte> _rest = bytes;

    public override object? VisitProperty<TOwner, TValue>(IPropertyShape<TOwner, TValue> propertyShape, object? state = null)
    {
        var typed = (TOwner)owner;
        var isFilled = propertyShape.PropertyType.Kind is TypeShapeKind.Enumerable or TypeShapeKind.Dictionary
            && propertyShape.PropertyType.Accept(this, propertyShape.GetGetter()(ref typed)) is true;
        if (!isFilled && propertyShape.HasSetter)
        {
            propertyShape.GetSetter()(ref typed, (TValue)read()!);
        }

        return typed;
    }

    public override object VisitEnumerable<TItems, TItem>(IEnumerableTypeShape<TItems, TItem> enumerableShape, object? state = null) =>
        Fill(state as ICollection<TItem>, MessagePackType.Array, Next<TItem>);

    public override object VisitDictionary<TItems, TKey, TValue>(
        IDictionaryTypeShape<TItems, TKey, TValue> dictionaryShape, object? state = null) =>
        Fill(state as ICollection<KeyValuePair<TKey, TValue>>, MessagePackType.Map, () => new(Next<TKey>(), Next<TValue>()));

    private T Next<T>() => MessagePackRpcSerializer.Default.Deserialize<T>(ref _rest)!;

    private bool Fill<TItem>(ICollection<TItem>? held, MessagePackType type, Func<TItem> next)
    {
        var reader = new MessagePackReader(_rest);
        if (held is not { IsReadOnly: false } || reader.NextMessagePackType != type)
        {
            return false;
        }

        var count = type == MessagePackType.Map ? reader.ReadMapHeader() : reader.ReadArrayHeader();
        _rest = _rest[(int)reader.Consumed..];
        held.Clear();
        for (var i = 0; i < count; i++)
        {
            held.Add(next());
        }

        return held.Count == count ? true : throw new InvalidDataException("The collection takes two of the items for equal");
    }
}
