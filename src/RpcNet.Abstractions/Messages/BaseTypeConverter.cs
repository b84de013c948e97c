using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.SourceGenModel;

namespace RpcNet.Messages;

/// <summary>Lets Nerdbank.MessagePack write and read only the base type's own members, with the serializer's options.</summary>
/// <remarks>
/// The library keeps one converter for each type, which here is the <see cref="UnionConverter{T}"/>. It makes another one only for the
/// base of a union. So the value goes through a union of its own, whose tag is removed and added here.
/// </remarks>
[SuppressMessage("Usage", "NBMsgPack031", Justification = "The library's converter reads the one value from a copy.")]
internal sealed class BaseTypeConverter<T>(ITypeShape<T> members) : MessagePackConverter<T>
{
    /// <summary>The header of an array or a map, and the tag 0.</summary>
    private const int PrefixLength = 2;

    public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context) =>
        writer.WriteRaw(WriteTagged(value, context)[PrefixLength..]);

    public override T? Read(ref MessagePackReader reader, SerializationContext context)
    {
        byte[] tagged = [.. WriteTagged(default, context)[..PrefixLength], .. reader.ReadRaw(context).MsgPack.ToArray()];
        var inner = new MessagePackReader(tagged);
        return context.GetConverter(CreateShape()).Read(ref inner, context).Value;
    }

    private ReadOnlySpan<byte> WriteTagged(T? value, SerializationContext context)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        context.GetConverter(CreateShape()).Write(ref writer, new Box(value), context);
        writer.Flush();
        return buffer.WrittenSpan;
    }

    private SourceGenUnionTypeShape<Box> CreateShape() => new()
    {
        Provider = MessageShapes.Provider,
        BaseTypeFactory = MessageShapes.WithoutMembers<Box>,
        GetUnionCaseIndex = static (ref _) => 0,
        UnionCasesFactory = () =>
        [
            new SourceGenUnionCaseShape<T, Box>
            {
                UnionCaseTypeFactory = () => members,
                Marshaler = new Boxing(),
                Name = nameof(Box),
                Tag = 0,
                IsTagSpecified = true,
                Index = 0,
            },
        ],
    };

    private readonly record struct Box(T? Value);

    private sealed class Boxing : IMarshaler<T, Box>
    {
        public Box Marshal(T? value) => new(value);

        public T? Unmarshal(Box value) => value.Value;
    }
}
