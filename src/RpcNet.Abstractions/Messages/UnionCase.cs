using System.Buffers;
using System.Text;
using Nerdbank.MessagePack;
using PolyType.Abstractions;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>A type that a value of <typeparamref name="T"/> can have.</summary>
internal abstract class UnionCase<T>(Type type, string name, int tag, int index)
{
    public Type Type => type;

    /// <summary>Negative for the base type, unless it lists itself.</summary>
    public int Index => index;

    public byte[] Name { get; } = Encoding.UTF8.GetBytes(name);

    /// <summary>The number that travels instead of the name; negative for none.</summary>
    public int Tag => tag;

    public byte[] PackedTag { get; } = Pack(name, tag, index);

    /// <summary>Whether the type travels as a map of its members.</summary>
    public abstract bool IsMap { get; }

    /// <summary>Whether the type travels as an array of its members.</summary>
    public abstract bool HasKeys { get; }

    /// <summary>What begins its map; null unless the tag travels there.</summary>
    public byte[]? InlineEntry { get; set; }

    public abstract bool Holds(T value);

    /// <summary>Writes the value, with <see cref="InlineEntry"/>.</summary>
    public abstract void Write(ref MessageWriter writer, T value);

    public abstract T Read(ref MessageReader reader);

    /// <summary>Lets Nerdbank.MessagePack write the value, without a tag.</summary>
    public abstract void Write(ref MessagePackWriter writer, T value, SerializationContext context);

    public abstract T Read(ref MessagePackReader reader, SerializationContext context);

    public abstract IUnionCaseShape CreateShape();

    private static byte[] Pack(string name, int tag, int index)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessageWriter(buffer);
        if (tag >= 0)
        {
            writer.Write(tag);
        }
        else
        {
            writer.Write(index < 0 ? null : name);
        }

        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}

/// <inheritdoc/>
internal sealed class UnionCase<T, TCase>(MessageCodec<TCase> codec, string name, int tag, int index)
    : UnionCase<T>(typeof(TCase), name, tag, index)
    where TCase : T
{
    public override bool IsMap => codec is ObjectCodec<TCase> { Layout.HasKeys: false };

    public override bool HasKeys => codec is ObjectCodec<TCase> { Layout.HasKeys: true };

    public override bool Holds(T value) => value is TCase;

    public override void Write(ref MessageWriter writer, T value)
    {
        if (InlineEntry is null)
        {
            codec.Write(ref writer, (TCase)value!);
        }
        else
        {
            ((ObjectCodec<TCase>)codec).Write(ref writer, (TCase)value!, InlineEntry);
        }
    }

    public override T Read(ref MessageReader reader) => codec.Read(ref reader);

    public override void Write(ref MessagePackWriter writer, T value, SerializationContext context) =>
        GetConverter(context).Write(ref writer, (TCase)value!, context);

    public override T Read(ref MessagePackReader reader, SerializationContext context) => GetConverter(context).Read(ref reader, context)!;

    public override IUnionCaseShape CreateShape() => new SourceGenUnionCaseShape<TCase, T>
    {
        UnionCaseTypeFactory = () => codec.Shape,
        Marshaler = SubtypeMarshaler<TCase, T>.Instance,
        Name = Encoding.UTF8.GetString(Name),
        Tag = Tag < 0 ? Index : Tag,
        IsTagSpecified = Tag >= 0,
        Index = Index,
    };

    private MessagePackConverter<TCase> GetConverter(SerializationContext context) =>
        typeof(TCase) == typeof(T) ? new BaseTypeConverter<TCase>(codec.Shape) : context.GetConverter(codec.Shape);
}
