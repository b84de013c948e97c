using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>Moves one member's value between its MessagePack and an object.</summary>
/// <param name="property">The member.</param>
/// <param name="declaration">Its property or field; null if that's unknown.</param>
/// <param name="isNotNull">Whether it's declared without "?".</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class MemberValue(IPropertyShape property, MemberInfo? declaration, bool isNotNull)
{
    private readonly Func<object, object?>? _get = property.HasGetter ? (Func<object, object?>)property.Accept(new Getters())! : null;

    private readonly Lazy<MessagePackSerializer?> _withConverter = new(() =>
        property.AttributeProvider.GetCustomAttribute<MessagePackConverterAttribute>(inherit: false) is { } own
            ? new MessagePackSerializer { Converters = [(MessagePackConverter)Activator.CreateInstance(own.ConverterType)!] }
            : null);

    public bool IsNotNull => isNotNull;

    public bool CanGet => _get is not null;

    public object? Get(object owner) => _get!(owner);

    /// <summary>Runs the member's setter. A member without one is populated.</summary>
    /// <returns>The value that the setter got; null for a member that's populated.</returns>
    public object? Set(object owner, ReadOnlyMemory<byte> bytes)
    {
        object? value = null;
        if (declaration is PropertyInfo { CanWrite: true } settable)
        {
            value = Read(bytes);
            settable.SetValue(owner, value, BindingFlags.DoNotWrapExceptions, binder: null, index: null, culture: null);
        }
        else if (declaration is FieldInfo { IsInitOnly: false } field)
        {
            value = Read(bytes);
            field.SetValue(owner, value);
        }
        else
        {
            property.Accept(new Population(owner, bytes, () => Read(bytes)));
        }

        return value;
    }

    /// <param name="bytes">The value's MessagePack.</param>
    /// <param name="type">The type of a parameter that takes the value, if it isn't the member's.</param>
    public object? Read(ReadOnlyMemory<byte> bytes, ITypeShape? type = null) =>
        (type ?? property.PropertyType).Invoke(new Reader(bytes, _withConverter.Value));

    public void Write(IBufferWriter<byte> output, object? value) =>
        property.PropertyType.Invoke(new Writer(output, _withConverter.Value), value);

    private sealed class Getters : TypeShapeVisitor
    {
        public override object VisitProperty<TOwner, TValue>(IPropertyShape<TOwner, TValue> propertyShape, object? state = null)
        {
            var get = propertyShape.GetGetter();
            return new Func<object, object?>(owner =>
            {
                var typed = (TOwner)owner;
                return get(ref typed);
            });
        }
    }

    private sealed class Reader(ReadOnlyMemory<byte> bytes, MessagePackSerializer? withConverter) : ITypeShapeFunc
    {
        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
        {
            var rest = bytes;
            return withConverter is null
                ? MessagePackRpcSerializer.Default.Deserialize<T>(ref rest)
                : withConverter.Deserialize(bytes, typeShape);
        }
    }

    private sealed class Writer(IBufferWriter<byte> output, MessagePackSerializer? withConverter) : ITypeShapeFunc
    {
        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
        {
            if (withConverter is not null)
            {
                withConverter.Serialize(output, (T?)state, typeShape);
            }
            else if (state is null)
            {
                output.Write([MessagePackCode.Nil]);
            }
            else
            {
                MessagePackRpcSerializer.Default.Serialize(output, (T)state);
            }

            return null;
        }
    }
}
