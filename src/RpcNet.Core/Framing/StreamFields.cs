using Nerdbank.MessagePack;

namespace RpcNet.Framing;

/// <summary>Writes and reads the values of the extension keys "stream" and "range".</summary>
internal static class StreamFields
{
    private const int InfoFields = 6;
    private const int RangeFields = 2;

    public static void Write(ref MessagePackWriter writer, StreamInfo info)
    {
        writer.WriteArrayHeader(InfoFields);
        WriteNumber(ref writer, info.Length);
        writer.Write(info.Name);
        writer.Write(info.ContentType);
        writer.Write(info.HasRange);
        WriteNumber(ref writer, info.Version);
        WriteNumber(ref writer, info.Hash);
    }

    public static void Write(ref MessagePackWriter writer, StreamRange range)
    {
        writer.WriteArrayHeader(RangeFields);
        writer.Write(range.Skip);
        WriteNumber(ref writer, range.Count);
    }

    public static StreamInfo ReadInfo(ref MessagePackReader reader)
    {
        var unknown = ReadHeader(ref reader, InfoFields);
        var info = new StreamInfo(ReadSize(ref reader), reader.ReadString(), reader.ReadString())
        {
            HasRange = reader.ReadBoolean(),
            Version = reader.TryReadNil() ? null : reader.ReadInt64(),
            Hash = reader.TryReadNil() ? null : reader.ReadInt64(),
        };
        Skip(ref reader, unknown);
        return info;
    }

    public static StreamRange ReadRange(ref MessagePackReader reader)
    {
        var unknown = ReadHeader(ref reader, RangeFields);
        var range = new StreamRange(ReadSize(ref reader) ?? 0, ReadSize(ref reader));
        Skip(ref reader, unknown);
        return range;
    }

    private static void WriteNumber(ref MessagePackWriter writer, long? number)
    {
        if (number is { } value)
        {
            writer.Write(value);
        }
        else
        {
            writer.WriteNil();
        }
    }

    /// <summary>Returns the number of fields that a later version has added.</summary>
    private static int ReadHeader(ref MessagePackReader reader, int known)
    {
        var unknown = reader.ReadArrayHeader() - known;
        return unknown >= 0 ? unknown : throw new RpcProtocolException("The description of a Stream is too short.");
    }

    private static long? ReadSize(ref MessagePackReader reader) => reader.TryReadNil() ? null : checked((long)reader.ReadUInt64());

    private static void Skip(ref MessagePackReader reader, int fields)
    {
        for (var i = 0; i < fields; i++)
        {
            reader.Skip(new SerializationContext());
        }
    }
}
