using System.Collections.Immutable;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.JsonForms;

/// <summary>
/// Tells whether a set keeps only one of two items with the same JSON. System.Text.Json accepts such a repeat, so the HTTP
/// door drops it before the receiver would refuse it as a lost item.
/// </summary>
internal sealed class SetItems : ITypeShapeFunc
{
    /// <summary>Gets the MessagePack of both items.</summary>
    public delegate bool RepeatTest(ReadOnlyMemory<byte> item, ReadOnlyMemory<byte> copy);

    /// <summary>Returns null if the collection isn't a set.</summary>
    public static RepeatTest? FindRepeatTest(IEnumerableTypeShape shape) =>
        (RepeatTest?)shape.ElementType.Invoke(new SetItems(), shape.Type);

    public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
    {
        var type = (Type)state!;
        var isSet = type.IsAssignableTo(typeof(ISet<T>)) || type.IsAssignableTo(typeof(IReadOnlySet<T>))
            || type.IsAssignableTo(typeof(IImmutableSet<T>));

        // A form is built in the scope of its contract, and used outside it.
        var scope = MessageScope.Current;
        return isSet ? new RepeatTest((item, copy) => EqualsItsCopy<T>(item, copy, scope)) : null;
    }

    /// <summary>Instances of a class without Equals are different items.</summary>
    private static bool EqualsItsCopy<T>(ReadOnlyMemory<byte> item, ReadOnlyMemory<byte> copy, MessageScope? scope)
    {
        using var entered = MessageScope.Enter(scope);
        try
        {
            var serializer = MessagePackRpcSerializer.Default;
            return EqualityComparer<T>.Default.Equals(serializer.Deserialize<T>(ref item), serializer.Deserialize<T>(ref copy));
        }
        catch (RpcSerializationException)
        {
            // The receiver says what's wrong with the item.
            return false;
        }
    }
}
