using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>Moves one member's value between its MessagePack and an object.</summary>
/// <param name="property">The member.</param>
/// <param name="declaration">Its property or field; null if that's unknown.</param>
/// <param name="isNotNull">Whether it's declared without "?".</param>
/// <param name="codec">The object's codec, if it has one.</param>
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class MemberValue(IPropertyShape property, MemberInfo? declaration, bool isNotNull, IObjectCodec? codec)
{
    private readonly Func<object, object?>? _get = property.HasGetter ? (Func<object, object?>)property.Accept(new Getters())! : null;

    private readonly Lazy<MessagePackSerializer?> _withConverter = new(() =>
        property.AttributeProvider.GetCustomAttribute<MessagePackConverterAttribute>(inherit: false) is { } own
            ? new MessagePackSerializer { Converters = [(MessagePackConverter)Activator.CreateInstance(own.ConverterType)!] }
            : null);

    /// <summary>Reads the member's value.</summary>
    /// <param name="bytes">Its MessagePack.</param>
    /// <param name="owner">The object; null for an argument of its constructor.</param>
    public delegate object? Reader(ReadOnlyMemory<byte> bytes, object? owner);

    public bool CanGet => _get is not null;

    private Reader Read => field ??= CreateReader();

    public object? Get(object owner) => _get!(owner);

    /// <summary>Whether the member is null, although it's declared without "?".</summary>
    public bool LacksValue(object owner) => isNotNull && CanGet && Get(owner) is null;

    /// <summary>Runs the member's setter. A member without one is populated.</summary>
    /// <param name="owner">The object. A struct may be replaced.</param>
    /// <param name="bytes">The value's MessagePack.</param>
    public void Set(ref object owner, ReadOnlyMemory<byte> bytes)
    {
        if (declaration is PropertyInfo { CanWrite: true } settable)
        {
            settable.SetValue(owner, Read(bytes, owner), BindingFlags.DoNotWrapExceptions, binder: null, index: null, culture: null);
        }
        else if (declaration is FieldInfo { IsInitOnly: false } field)
        {
            field.SetValue(owner, Read(bytes, owner));
        }
        else
        {
            owner = Populate(owner, bytes);
        }
    }

    /// <param name="type">The type of a parameter that takes the value, if it isn't the member's.</param>
    public Reader CreateReader(ITypeShape? type = null)
    {
        type ??= property.PropertyType;
        var read = (Reader)type.Invoke(new Readers(_withConverter))!;
        if (codec is null || type.Kind is not (TypeShapeKind.Enumerable or TypeShapeKind.Dictionary))
        {
            return read;
        }

        return (bytes, owner) =>
        {
            var withComparer = codec.ReadCollection(bytes, property.Name, owner);
            return type.Type.IsInstanceOfType(withComparer) ? withComparer : read(bytes, owner);
        };
    }

    public void Write(IBufferWriter<byte> output, object? value) =>
        property.PropertyType.Invoke(new Writer(output, _withConverter.Value), value);

    private object Populate(object owner, ReadOnlyMemory<byte> bytes) =>
        property.Accept(new Population(owner, bytes, () => Read(bytes, owner)))!;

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

    private sealed class Readers(Lazy<MessagePackSerializer?> withConverter) : ITypeShapeFunc
    {
        public object Invoke<T>(ITypeShape<T> typeShape, object? state = null) => new Reader((bytes, _) =>
            withConverter.Value is { } own
                ? own.Deserialize(bytes, typeShape)
                : MessagePackRpcSerializer.Default.Deserialize<T>(ref bytes));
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
