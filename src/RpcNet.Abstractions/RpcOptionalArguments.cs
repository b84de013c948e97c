using System.Buffers;
using System.ComponentModel;
using Nerdbank.MessagePack;

namespace RpcNet;

/// <summary>The base class of generated marshallers for methods whose last parameters are optional. Don't use it in your own code.</summary>
/// <typeparam name="T">The argument, or a tuple of several.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class RpcOptionalArguments<T> : RpcMarshaller<T>
{
    private readonly int _count;
    private readonly int _required;
    private readonly Variant _none;
    private readonly Variant _value;
    private readonly Variant _list;

    /// <summary>Creates the marshaller.</summary>
    /// <param name="count">The number of parameters.</param>
    /// <param name="required">How many a caller must send.</param>
    /// <param name="essential">How many a server must understand: also an optional one with [RpcResume].</param>
    protected RpcOptionalArguments(int count, int required, int essential)
    {
        (_count, _required) = (count, required);
        (_none, _value, _list) = (new Variant(this, 0), new Variant(this, 1), new Variant(this, Math.Max(2, count)));
        Form = (count, essential) switch
        {
            (1, 0) => ArgumentForm.OptionalValue,
            (1, _) => ArgumentForm.Value,
            (_, 0) => ArgumentForm.OptionalList,
            (_, 1) => ArgumentForm.ListWithOneRequired,
            _ => ArgumentForm.List,
        };
    }

    internal sealed override ArgumentForm Form { get; }

    /// <inheritdoc/>
    public sealed override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value) =>
        (_count == 1 ? _value : _list).Write(serializer, writer, value);

    /// <summary>Reads a request that doesn't state its form. The form of this version of the contract takes precedence.</summary>
    /// <exception cref="RpcSerializationException">The payload is malformed, or two other versions could have written it.</exception>
    public sealed override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        if (payload.IsEmpty || _count == 1 || _required > 1)
        {
            return (payload.IsEmpty ? _none : _count == 1 ? _value : _list).Read(serializer, payload);
        }

        var sent = PeekCount(serializer, payload);
        if (sent < 2)
        {
            return _value.Read(serializer, payload);
        }

        T arguments;
        try
        {
            arguments = _list.Read(serializer, payload);
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            if (TryReadValue(serializer, payload, out arguments))
            {
                return arguments;
            }

            throw;
        }

        return sent == _count || !TryReadValue(serializer, payload, out _)
            ? arguments
            : throw new RpcSerializationException($"The request can be one argument or a list of {sent}. Update the caller's contract, or let the caller state ARGUMENT_FORM.");
    }

    internal sealed override RpcMarshaller<T> ForCaller(ArgumentForm form) => form switch
    {
        ArgumentForm.Value or ArgumentForm.OptionalValue => _value,
        ArgumentForm.List or ArgumentForm.ListWithOneRequired or ArgumentForm.OptionalList => _list,
        _ => this,
    };

    /// <summary>Writes the first <paramref name="count"/> arguments.</summary>
    protected abstract void WriteValues(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value, int count);

    /// <summary>Reads up to <paramref name="count"/> arguments. The others get their default values.</summary>
    protected abstract T ReadValues(IRpcSerializer serializer, ref ReadOnlyMemory<byte> payload, int count);

    /// <summary>Returns 0 if the payload doesn't begin like a list. A custom serializer can throw any exception for that.</summary>
    private static int PeekCount(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
    {
        if (serializer.CodecId == 1 && new MessagePackReader(payload).NextMessagePackType != MessagePackType.Array)
        {
            return 0;
        }

        try
        {
            return serializer.ReadArgumentCount(ref payload);
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            return 0;
        }
    }

    private bool TryReadValue(IRpcSerializer serializer, ReadOnlyMemory<byte> payload, out T arguments)
    {
        try
        {
            arguments = _value.Read(serializer, payload);
            return true;
        }
        catch (Exception e) when (!e.IsOutOfMemory())
        {
            arguments = default!;
            return false;
        }
    }

    /// <summary>The payload of a version with no argument, with one, or with a list.</summary>
    private sealed class Variant(RpcOptionalArguments<T> owner, int count) : RpcMarshaller<T>
    {
        internal override bool HasOnlyValues => owner.HasOnlyValues;

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value)
        {
            if (count > 1)
            {
                serializer.WriteArgumentCount(writer, count);
            }

            owner.WriteValues(serializer, writer, value, count);
        }

        public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload)
        {
            var sent = count > 1 ? serializer.ReadArgumentCount(ref payload) : count;
            if (sent < owner._required)
            {
                throw new RpcSerializationException($"The call has {sent} arguments, but the method takes at least {owner._required}.");
            }

            var arguments = owner.ReadValues(serializer, ref payload, sent);
            if (sent <= owner._count)
            {
                RpcMarshaller.EnsureConsumed(payload);
            }

            return arguments;
        }
    }
}
