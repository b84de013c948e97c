using MessagePack;
using MessagePack.Formatters;
using RpcNet.Messages;

namespace RpcNet.Serialization;

/// <summary>Writes a timestamp, or a <see cref="ClockTime"/> if the message's contract asks for that.</summary>
internal sealed class WireDateTimeFormatter : IMessagePackFormatter<DateTime>
{
    public static readonly WireDateTimeFormatter Instance = new();

    public void Serialize(ref MessagePackWriter writer, DateTime value, MessagePackSerializerOptions options)
    {
        if (ClockTime.IsPreserved)
        {
            writer.Write(ClockTime.Format(value));
        }
        else
        {
            writer.Write(value);
        }
    }

    public DateTime Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) =>
        (ClockTime.IsPreserved, reader.NextMessagePackType) switch
        {
            (false, not MessagePackType.String) => reader.ReadDateTime(),
            (true, not MessagePackType.Extension) => ClockTime.Parse(reader.ReadString()),
            _ => throw ClockTime.CreateMismatch(),
        };
}
