using System.Buffers;
using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary><see cref="DateTimeFormat"/> for MessagePack-CSharp, whose own formatter makes every time UTC.</summary>
internal sealed class WireDateTimeFormatter : IMessagePackFormatter<DateTime>
{
    public static readonly WireDateTimeFormatter Instance = new();

    public void Serialize(ref MessagePackWriter writer, DateTime value, MessagePackSerializerOptions options) =>
        writer.Advance(DateTimeFormat.Write(value, writer.GetSpan(DateTimeFormat.MaxLength)));

    public DateTime Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        var raw = reader.ReadRaw();
        return DateTimeFormat.Read(raw.IsSingleSegment ? raw.First : raw.ToArray());
    }
}
