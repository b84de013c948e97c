using System.Buffers;
using System.CodeDom.Compiler;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RpcNet;

/// <summary>Converts values of one type to payloads and back, with the serializer of the call. Stateless.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public abstract class RpcMarshaller<T>
{
    private object? _isGenerated;

    /// <summary>Writes the payload.</summary>
    public abstract void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value);

    /// <summary>Reads the whole payload.</summary>
    /// <exception cref="RpcSerializationException">The payload is malformed or too long.</exception>
    public abstract T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload);

    /// <summary>Passes the types of the payload's values to a visitor, in their order.</summary>
    /// <returns>False if the marshaller doesn't say them.</returns>
    public virtual bool Describe(IRpcPayloadVisitor visitor) => false;

    /// <summary>The form of the arguments, if some are optional.</summary>
    internal virtual ArgumentForm Form => ArgumentForm.Unstated;

    /// <summary>Returns the marshaller that reads the arguments of a caller, whose contract may have more or fewer.</summary>
    internal virtual RpcMarshaller<T> ForCaller(ArgumentForm form) => this;

    /// <summary>Whether nothing but the serializer writes or reads the payload's bytes.</summary>
    /// <remarks>That's known for the marshallers that RpcNet generates within a contract's class.</remarks>
    internal virtual bool HasOnlyValues => (bool)(_isGenerated ??=
        GetType().DeclaringType?.GetCustomAttribute<GeneratedCodeAttribute>()?.Tool == "RpcNet.Generators");
}

/// <summary>Receives the types of a payload's values, to describe them to tools.</summary>
public interface IRpcPayloadVisitor
{
    /// <summary>The next value.</summary>
    /// <typeparam name="T">Its type.</typeparam>
    /// <param name="isNotNull">Whether the contract declares a reference type without "?".</param>
    void Value<T>(bool isNotNull);

    /// <summary>The next value, an argument that callers can leave out.</summary>
    /// <typeparam name="T">Its type.</typeparam>
    /// <param name="isNotNull">Whether the contract declares a reference type without "?".</param>
    /// <param name="defaultValue">The parameter's default value.</param>
    void OptionalValue<T>(bool isNotNull, T defaultValue) => Value<T>(isNotNull);

    /// <summary>The payload has bytes that no serializer has written.</summary>
    void Bytes();
}

/// <summary>Common marshallers, and helpers for generated ones.</summary>
public static class RpcMarshaller
{
    /// <summary>An empty payload.</summary>
    public static RpcMarshaller<RpcEmpty> Empty { get; } = new EmptyMarshaller();

    /// <summary>The payload's bytes without a serializer. Reading copies them.</summary>
    public static RpcMarshaller<ReadOnlyMemory<byte>> Raw { get; } = new RawMarshaller();

    /// <summary>A payload that holds one value.</summary>
    public static RpcMarshaller<T> Value<T>() => ValueMarshaller<T>.Instance;

    /// <summary>A payload that holds one value, which can't be null because the contract declares it without "?".</summary>
    /// <param name="subject">The name of the value in error messages, such as "the argument 'name'".</param>
    public static RpcMarshaller<T> NotNull<T>(string subject)
        where T : class => new NotNullMarshaller<T>(subject);

    /// <summary>Checks a value that the contract declares without "?", and returns it.</summary>
    /// <param name="value">The value to write, or the value that was read.</param>
    /// <param name="subject">The name of the value in error messages, such as "the argument 'name'".</param>
    /// <exception cref="RpcSerializationException">The value is null.</exception>
    public static T EnsureNotNull<T>([NotNull] T? value, string subject)
        where T : class =>
        value ?? throw new RpcSerializationException($"{subject} is null, but the contract doesn't allow null. To allow it, declare the type with '?'.");

    /// <summary>Reads and checks the number of arguments. Additional arguments are allowed, since a newer version of the contract can have more.</summary>
    /// <returns>The number of additional arguments, which follow the expected ones.</returns>
    /// <exception cref="RpcSerializationException">There are fewer arguments than expected.</exception>
    public static int ReadArguments(IRpcSerializer serializer, ref ReadOnlyMemory<byte> payload, int expected)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        var count = serializer.ReadArgumentCount(ref payload);
        return count >= expected
            ? count - expected
            : throw new RpcSerializationException($"The call has {count} arguments, but the method takes {expected}.");
    }

    /// <summary>Checks that nothing is left of a payload.</summary>
    /// <exception cref="RpcSerializationException">The payload has more bytes.</exception>
    public static void EnsureConsumed(ReadOnlyMemory<byte> rest)
    {
        if (!rest.IsEmpty)
        {
            throw new RpcSerializationException($"The payload has {rest.Length} more bytes after its last value.");
        }
    }

    /// <summary>One value. As a request, it can be followed by the optional arguments of a newer contract.</summary>
    private abstract class SingleMarshaller<T> : RpcMarshaller<T>
    {
        private FirstOfList? _firstOfList;

        internal sealed override bool HasOnlyValues => true;

        internal sealed override RpcMarshaller<T> ForCaller(ArgumentForm form) =>
            form is ArgumentForm.ListWithOneRequired or ArgumentForm.OptionalList ? _firstOfList ??= new FirstOfList(this) : this;

        protected virtual T Check(T value) => value;

        private sealed class FirstOfList(SingleMarshaller<T> single) : RpcMarshaller<T>
        {
            public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) => throw new NotSupportedException();

            public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
            {
                ReadArguments(serializer, ref payload, expected: 1);
                return single.Check(serializer.Deserialize<T>(ref payload));
            }
        }
    }

    private sealed class ValueMarshaller<T> : SingleMarshaller<T>
    {
        public static readonly ValueMarshaller<T> Instance = new();

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) =>
            serializer.Serialize(writer, value);

        public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
        {
            var value = serializer.Deserialize<T>(ref payload);
            EnsureConsumed(payload);
            return value;
        }

        public override bool Describe(IRpcPayloadVisitor visitor)
        {
            visitor.Value<T>(isNotNull: false);
            return true;
        }
    }

    private sealed class NotNullMarshaller<T>(string subject) : SingleMarshaller<T>
        where T : class
    {
        protected override T Check(T value) => EnsureNotNull(value, subject);

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) =>
            serializer.Serialize(writer, EnsureNotNull(value, subject));

        public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload) =>
            EnsureNotNull(ValueMarshaller<T>.Instance.Read(serializer, payload), subject);

        public override bool Describe(IRpcPayloadVisitor visitor)
        {
            visitor.Value<T>(isNotNull: true);
            return true;
        }
    }

    private sealed class EmptyMarshaller(bool ignoresPayload = false) : RpcMarshaller<RpcEmpty>
    {
        private static readonly EmptyMarshaller Ignoring = new(ignoresPayload: true);

        internal override RpcMarshaller<RpcEmpty> ForCaller(ArgumentForm form) =>
            form is ArgumentForm.OptionalValue or ArgumentForm.OptionalList ? Ignoring : this;

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in RpcEmpty value)
        {
        }

        public override RpcEmpty Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
        {
            EnsureConsumed(ignoresPayload ? default : payload);
            return default;
        }

        public override bool Describe(IRpcPayloadVisitor visitor) => true;
    }

    private sealed class RawMarshaller : RpcMarshaller<ReadOnlyMemory<byte>>
    {
        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in ReadOnlyMemory<byte> value) =>
            writer.Write(value.Span);

        public override ReadOnlyMemory<byte> Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload) =>
            payload.ToArray();

        public override bool Describe(IRpcPayloadVisitor visitor)
        {
            visitor.Bytes();
            return true;
        }
    }
}
