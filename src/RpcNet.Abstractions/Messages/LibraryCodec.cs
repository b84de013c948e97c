using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Messages;

/// <summary>A type that a converter of Nerdbank.MessagePack or of the application writes.</summary>
/// <param name="shape">Creates the shape, from which the library makes its converter.</param>
/// <param name="converter">Creates the converter instead.</param>
internal class LibraryCodec<T>(Func<ITypeShape<T>> shape, Func<MessagePackConverter<T>>? converter = null) : MessageCodec<T>
{
    private Started? _started;

    public override void Write(ref MessageWriter writer, T value)
    {
        var started = _started ??= Start(writer.Library);
        var inner = new MessagePackWriter(writer.Flush());
        started.Converter.Write(ref inner, value, started.Context with { MaxDepth = MessagePath.MaxDepth - writer.Depth });
        inner.Flush();
    }

    public override T Read(ref MessageReader reader)
    {
        var started = _started ??= Start(reader.Library);
        var inner = new MessagePackReader(reader.Rest);
        var value = started.Converter.Read(ref inner, started.Context with { MaxDepth = MessagePath.MaxDepth - reader.Depth });
        reader.Advance((int)inner.Consumed);
        return value!;
    }

    private protected override ITypeShape<T> CreateShape() => shape();

    private Started Start(MessageLibrary library)
    {
        var context = library.Start();
        return new(converter?.Invoke() ?? context.GetConverter(Shape), context);
    }

    private sealed record Started(MessagePackConverter<T> Converter, SerializationContext Context);
}
