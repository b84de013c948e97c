using System.Buffers;
using System.Runtime.CompilerServices;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>A type that a converter of Nerdbank.MessagePack or of the application writes.</summary>
/// <param name="shape">Creates the shape, from which the library makes its converter.</param>
/// <param name="converter">Creates the converter instead.</param>
internal sealed class LibraryCodec<T>(Func<ITypeShape<T>> shape, Func<MessagePackConverter<T>>? converter = null) : MessageCodec<T>
{
    // Contracts with different options share this codec, but the library builds the options into its converters.
    private readonly MessagePackConverter<T>?[] _strict = new MessagePackConverter<T>?[MessageOptions.Combinations];
    private readonly MessagePackConverter<T>?[] _lenient = new MessagePackConverter<T>?[MessageOptions.Combinations];

    private MessagePackConverter<T> Converter =>
        _strict[MessageOptions.Current.Index] ??= converter?.Invoke() ?? MessageLibrary.Context.GetConverter(Shape);

    private MessagePackConverter<T> Lenient =>
        _lenient[MessageOptions.Current.Index] ??= converter?.Invoke() ?? MessageLibrary.LenientContext.GetConverter(Shape);

    public override void Write(ref MessageWriter writer, T value)
    {
        var inner = new MessagePackWriter(writer.Flush());
        Converter.Write(ref inner, value, MessageLibrary.Context with { MaxDepth = MessagePath.MaxDepth - writer.Depth });
        inner.Flush();
    }

    public override T Read(ref MessageReader reader)
    {
        var inner = new MessagePackReader(Meter(reader));
        var (chosen, context) = reader.IsLenient ? (Lenient, MessageLibrary.LenientContext) : (Converter, MessageLibrary.Context);
        var value = chosen.Read(ref inner, context with { MaxDepth = MessagePath.MaxDepth - reader.Depth });
        reader.Advance((int)inner.Consumed);
        return value!;
    }

    private protected override ITypeShape<T> CreateShape() => shape();

    /// <summary>Returns the next value's bytes, so that reading them can be stopped. The reader is a copy.</summary>
    private static ReadOnlySequence<byte> Meter(MessageReader reader)
    {
        var bytes = reader.Rest;
        var mayBeLong = reader.IsLimited && bytes.Length > MeteredInput.PieceBytes;
        if (!mayBeLong || reader.NextType is not (MessagePackType.Array or MessagePackType.Map))
        {
            reader.CheckAllocations();
            return new(bytes);
        }

        if (typeof(T).IsVariableBoundArray)
        {
            AllocationLimit.Check(planned: MeasureGrid(reader));
        }

        // A message can have many such values, so each must divide only its own bytes.
        reader.Skip();
        return MeteredInput.CreateSequence(bytes[..^reader.Rest.Length]);
    }

    /// <summary>The library creates an array with several dimensions from the first header of each, before it reads an item.</summary>
    private static long MeasureGrid(MessageReader reader)
    {
        double bytes = RuntimeHelpers.SizeOf(typeof(T).GetElementType()!.TypeHandle);
        for (var rank = typeof(T).GetArrayRank(); rank > 0 && bytes > 0 && reader.NextType == MessagePackType.Array; rank--)
        {
            bytes *= reader.ReadHeader(isMap: false);
        }

        return uint.CreateSaturating(bytes);
    }
}
