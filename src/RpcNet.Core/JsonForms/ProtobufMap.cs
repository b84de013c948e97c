using System.Buffers;
using System.Text;
using RpcNet.Messages;
using static RpcNet.Messages.ProtobufWire;

namespace RpcNet.JsonForms;

/// <summary>
/// Converts the bytes of a protobuf message to the map of its members, so that both have the same JSON. Messages within it stay bytes.
/// </summary>
internal static class ProtobufMap
{
    public static ReadOnlyMemory<byte> Convert(ReadOnlyMemory<byte> message, ProtobufField[] fields)
    {
        var values = Split(message);

        // A field that isn't set is null if its member can be. Otherwise it's left out, so that the JSON can be sent again.
        var shown = Array.FindAll(fields, f => values.Contains(f.Number) || f.Label is not ("optional" or "oneof")
            || f is { Label: "optional", Type: "message" or [.., '?'] });
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessageWriter(buffer);
        writer.WriteHeader(isMap: true, shown.Length);
        foreach (var field in shown)
        {
            writer.Write(field.Name);
            WriteField(ref writer, field, values[field.Number]);
        }

        writer.Flush();
        return buffer.WrittenMemory;
    }

    private static void WriteField(ref MessageWriter writer, ProtobufField field, IEnumerable<Value> values)
    {
        if (field.Label == "map")
        {
            writer.WriteHeader(isMap: true, values.Count());
            foreach (var entry in values.Select(static v => Split(v.Bytes)))
            {
                Write(ref writer, field.Detail ?? "", entry[1].LastOrDefault());
                Write(ref writer, field.Type, entry[2].LastOrDefault());
            }
        }
        else if (field.Label == "repeated")
        {
            var items = values.SelectMany(v => v.WireType == WireTypeOf(field.Type) ? [v] : Unpack(v.Bytes, WireTypeOf(field.Type)));
            writer.WriteHeader(isMap: false, items.Count());
            foreach (var item in items)
            {
                Write(ref writer, field.Type, item);
            }
        }
        else
        {
            Write(ref writer, field.Type, values.LastOrDefault());
        }
    }

    private static void Write(ref MessageWriter writer, string type, Value value)
    {
        switch (type)
        {
            case "message" or [.., '?'] when value.WireType != Delimited:
                writer.WriteNil();
                break;
            case [.., '?']:
                Write(ref writer, type.TrimEnd('?'), Split(value.Bytes)[1].LastOrDefault());
                break;
            case "message" or "group" or "bytes":
                writer.WriteBinary(value.Bytes.Span);
                break;
            case "string":
                writer.Write(Encoding.UTF8.GetString(value.Bytes.Span));
                break;
            case "bool":
                writer.Write(value.Bits != 0);
                break;
            case "float":
                writer.WriteSingle(BitConverter.UInt32BitsToSingle((uint)value.Bits));
                break;
            case "double":
                writer.Write(BitConverter.UInt64BitsToDouble(value.Bits));
                break;
            case "uint32" or "uint64" or "fixed32" or "fixed64":
                writer.WriteUInt64(value.Bits);
                break;
            case "sint32" or "sint64":
                writer.Write((long)(value.Bits >> 1) ^ -(long)(value.Bits & 1));
                break;
            default:
                writer.Write(type is "int64" or "sfixed64" ? (long)value.Bits : (int)value.Bits);
                break;
        }
    }

    private static ILookup<int, Value> Split(ReadOnlyMemory<byte> message) =>
        Unpack(message, wireType: null).ToLookup(static v => v.Number, Numbers);

    /// <summary>Reads the fields of a message or, with a wire type, the items of a packed field, which have no tags.</summary>
    private static IEnumerable<Value> Unpack(ReadOnlyMemory<byte> rest, int? wireType)
    {
        while (!rest.IsEmpty)
        {
            var value = Read(ref rest, (ulong?)wireType ?? ReadVarint(ref rest));
            var group = rest;
            for (var depth = value.WireType == StartGroup ? 1 : 0; depth > 0;)
            {
                value = value with { Bytes = group[..^rest.Length] };
                depth += Read(ref rest, ReadVarint(ref rest)).WireType switch { StartGroup => 1, EndGroup => -1, _ => 0 };
            }

            yield return value;
        }
    }
}
