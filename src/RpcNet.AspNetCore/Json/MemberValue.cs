using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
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

    /// <summary>Whether the member is a collection whose setter has no code.</summary>
    private readonly bool _storesCollection =
        property is { HasSetter: true, PropertyType.Kind: TypeShapeKind.Enumerable or TypeShapeKind.Dictionary }
        && (declaration as PropertyInfo)?.SetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) != false;

    public bool CanGet => _get is not null;

    private Func<ReadOnlyMemory<byte>, object?> Read => field ??= CreateReader();

    public object? Get(object owner) => _get!(owner);

    /// <summary>Whether the member is null, although it's declared without "?".</summary>
    public bool LacksValue(object owner) => isNotNull && CanGet && Get(owner) is null;

    /// <summary>Runs the member's setter. A member without one is populated.</summary>
    /// <param name="owner">The object. A struct may be replaced.</param>
    /// <param name="bytes">The value's MessagePack.</param>
    public void Set(ref object owner, ReadOnlyMemory<byte> bytes)
    {
        if (declaration is not (PropertyInfo { CanWrite: true } or FieldInfo { IsInitOnly: false }))
        {
            owner = property.Accept(new Population(owner, bytes, Read, isReplaced: false))!;
        }
        else if (_storesCollection)
        {
            // The shape's setter gives the new collection the comparer of the initial one.
            owner = property.Accept(new Population(owner, bytes, Read, isReplaced: true))!;
        }
        else if (declaration is PropertyInfo settable)
        {
            settable.SetValue(owner, Read(bytes), BindingFlags.DoNotWrapExceptions, binder: null, index: null, culture: null);
        }
        else
        {
            ((FieldInfo)declaration).SetValue(owner, Read(bytes));
        }
    }

    /// <param name="type">The type of a parameter that takes the value, if it isn't the member's.</param>
    public Func<ReadOnlyMemory<byte>, object?> CreateReader(ITypeShape? type = null) =>
        (Func<ReadOnlyMemory<byte>, object?>)(type ?? property.PropertyType).Invoke(new Readers(_withConverter))!;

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

    private sealed class Readers(Lazy<MessagePackSerializer?> withConverter) : ITypeShapeFunc
    {
        public object Invoke<T>(ITypeShape<T> typeShape, object? state = null) => new Func<ReadOnlyMemory<byte>, object?>(bytes =>
            withConverter.Value is { } own ? own.Deserialize(bytes, typeShape) : MessagePackRpcSerializer.Default.Deserialize<T>(ref bytes));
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
