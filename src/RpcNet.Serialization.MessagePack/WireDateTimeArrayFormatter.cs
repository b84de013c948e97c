using MessagePack;
using MessagePack.Formatters;

namespace RpcNet.Serialization;

/// <summary>
/// The library's formatter for this array always writes timestamps. Its general formatter would use an application's
/// formatter for the items, which deployed peers don't.
/// </summary>
internal sealed class WireDateTimeArrayFormatter : IMessagePackFormatter<DateTime[]?>
{
    public static readonly WireDateTimeArrayFormatter Instance = new();

    public void Serialize(ref MessagePackWriter writer, DateTime[]? value, MessagePackSerializerOptions options)
    {
        if (value is null)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteArrayHeader(value.Length);
        foreach (var time in value)
        {
            WireDateTimeFormatter.Instance.Serialize(ref writer, time, options);
        }
    }

    public DateTime[]? Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options)
    {
        if (reader.TryReadNil())
        {
            return null;
        }

        // The reader checks the length against the bytes that are left.
        var times = new DateTime[reader.ReadArrayHeader()];
        for (var i = 0; i < times.Length; i++)
        {
            times[i] = WireDateTimeFormatter.Instance.Deserialize(ref reader, options);
        }

        return times;
    }
}
