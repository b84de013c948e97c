using System.Buffers;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;

namespace RpcNet.Messages;

/// <summary>Lets Nerdbank.MessagePack write and read whole messages by their shapes.</summary>
/// <remarks>
/// Native AOT would compile the library's converters for every type that has a shape, which almost doubles a small program. So the
/// methods are virtual, and a native program only creates an instance if it calls <see cref="Keep"/> or has its own serializer.
/// </remarks>
internal abstract class ShapeSerializer
{
    private static Func<bool, ShapeSerializer>? _create;
    private static TypeShapeVisitor? _standIns;

    /// <summary>Whether <see cref="CreateDefault"/> returns a serializer.</summary>
    public static bool IsKept => RuntimeFeature.IsDynamicCodeSupported || _create is not null;

    /// <summary>Null unless <see cref="IsKept"/>, because the shapes that it makes refer to the library's converters.</summary>
    public static TypeShapeVisitor? StandIns => RuntimeFeature.IsDynamicCodeSupported ? new StandInShapes() : _standIns;

    public static void Keep() => (_standIns, _create) = (new StandInShapes(), Default);

    /// <inheritdoc cref="MessageLibrary.Create"/>
    public static ShapeSerializer? CreateDefault(bool isLenient) =>
        RuntimeFeature.IsDynamicCodeSupported ? Default(isLenient) : _create?.Invoke(isLenient);

    public static ShapeSerializer Create(MessagePackSerializer library) => new OfLibrary(library);

    public abstract void Write<T>(IBufferWriter<byte> writer, T value);

    public abstract T Read<T>(ref MessageReader message);

    private static OfLibrary Default(bool isLenient) => new(MessageLibrary.Create(isLenient));

    private sealed class OfLibrary(MessagePackSerializer library) : ShapeSerializer
    {
        private readonly MessagePackSerializer _unscoped = MessageLibrary.Extend(library, options: default);

        /// <summary>The library caches converters by type, so scopes can't share a serializer.</summary>
        private readonly ConditionalWeakTable<MessageScope, MessagePackSerializer> _scoped = [];

        private MessagePackSerializer Current => MessageScope.Current is { } scope
            ? _scoped.GetOrAdd(scope, static (owner, plain) => MessageLibrary.Extend(plain, owner.Options), library)
            : _unscoped;

        /// <summary>Whether the application's options accept a null member, or may leave it out.</summary>
        private bool ToleratesNull => library.SerializeDefaultValues != SerializeDefaultValuesPolicy.Always
            || library.DeserializeDefaultValues.HasFlag(DeserializeDefaultValuesPolicy.AllowNullValuesForNonNullableProperties);

        public override void Write<T>(IBufferWriter<byte> writer, T value)
        {
            var shape = Shape<T>();
            using var entered = EnterScopeOf(shape);
            Current.Serialize(writer, value, shape);
            if (ToleratesNull)
            {
                NullMembers.Clear();
            }
        }

        public override T Read<T>(ref MessageReader message)
        {
            var shape = Shape<T>();
            using var entered = EnterScopeOf(shape);
            var reader = new MessagePackReader(MeteredInput.CreateSequence(message.Rest));
            var value = Current.Deserialize(ref reader, shape);
            message.Advance((int)reader.Consumed);
            return value!;
        }

        /// <summary>The shape of a codec is used in the scope of that codec.</summary>
        private static MessageScope.Entered EnterScopeOf<T>(ITypeShape<T> shape)
        {
            MessageRegistry.Find<T>(out var other);
            return MessageScope.Enter(shape.Provider is MessageShapes ? other : null);
        }

        /// <summary>With PerfOverSchemaStability, members travel by their position in PolyType's shape, which peers expect.</summary>
        private ITypeShape<T> Shape<T>() =>
            (library.PerfOverSchemaStability ? RpcShapes.Find<T>() : MessageShapes.Find<T>()) ?? throw MessageShapes.Missing(typeof(T));
    }
}
