using Nerdbank.MessagePack;

namespace RpcNet.Messages;

/// <summary>The format of <see cref="ClockTime"/> for the types that Nerdbank.MessagePack writes.</summary>
internal sealed class ClockTimeConverter : MessagePackConverter<DateTime>
{
    public override void Write(ref MessagePackWriter writer, in DateTime value, SerializationContext context) =>
        writer.Write(ClockTime.Format(value));

    public override DateTime Read(ref MessagePackReader reader, SerializationContext context)
    {
        if (reader.NextMessagePackType == MessagePackType.Extension)
        {
            throw ClockTime.CreateMismatch();
        }

        return ClockTime.Parse(reader.ReadString());
    }
}
