using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>Gives Nerdbank.MessagePack the fallback types and inline tags of a <see cref="UnionCodec{T}"/>, which its own unions lack.</summary>
[SuppressMessage("Usage", "NBMsgPack031", Justification = "The case writes the value, which the analyzer doesn't see.")]
internal sealed class UnionConverter<T> : MessagePackConverter<T>
    where T : class
{
    private UnionCodec<T>? _codec;

    /// <summary>Found late, because the library creates the converter itself.</summary>
    private UnionCodec<T> Codec => _codec ??= (UnionCodec<T>?)MessageShapes.UnionOf(typeof(T)) ?? throw MessageShapes.Missing(typeof(T));

    public override void Write(ref MessagePackWriter writer, in T? value, SerializationContext context)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        context.DepthStep();
        var found = Codec.FindCase(value);
        if (found.InlineEntry is { } entry)
        {
            WriteInline(ref writer, found, entry, value, context);
            return;
        }

        if (Codec.TravelsInArray(found))
        {
            writer.WriteArrayHeader(2);
            writer.WriteRaw(found.PackedTag);
        }

        found.Write(ref writer, value, context);
    }

    public override T? Read(ref MessagePackReader reader, SerializationContext context)
    {
        if (reader.TryReadNil())
        {
            return null;
        }

        context.DepthStep();
        var rest = reader.Sequence.Slice(reader.Position);
        var tags = new MessageReader(rest.IsSingleSegment ? rest.First : rest.ToArray());
        var found = Codec.ReadCase(ref tags);
        reader.ReadRaw(rest.Length - tags.Rest.Length);
        return found.Read(ref reader, context);
    }

    private static void WriteInline(ref MessagePackWriter writer, UnionCase<T> found, byte[] entry, T value, SerializationContext context)
    {
        var buffer = new LimitedBuffer();
        var inner = new MessagePackWriter(buffer);
        found.Write(ref inner, value, context);
        inner.Flush();

        // The application's converter can give the type another format.
        var map = new MessageReader(buffer.WrittenMemory);
        if (map.NextType == MessagePackType.Map)
        {
            writer.WriteMapHeader(map.ReadHeader(isMap: true) + 1);
            writer.WriteRaw(entry);
        }
        else
        {
            writer.WriteArrayHeader(2);
            writer.WriteRaw(found.PackedTag);
        }

        writer.WriteRaw(map.Ahead);
    }
}
