using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>Converts MessagePack to JSON, as a schema says. What the schema doesn't say keeps the form that it has on the wire.</summary>
/// <remarks>The payload is untrusted, and so is the schema: neither can choose how deep this recurses or how much JSON it writes.</remarks>
internal sealed class PayloadReader(Utf8JsonWriter json, ReadOnlyMemory<byte> payload)
{
    private const int MaxDepth = 64;

    private ReadOnlyMemory<byte> _payload = payload;
    private int _depth;

    /// <summary>One byte can stand for a long name, so the JSON can be far longer than the payload.</summary>
    public long MaxJsonBytes { get; init; } = Math.Clamp(16L * payload.Length, 64 << 20, 1 << 30);

    /// <summary>Reads the only value.</summary>
    /// <exception cref="RpcSerializationException">The payload isn't such a value.</exception>
    public void ReadAll(Schema schema)
    {
        Read(schema);
        if (!_payload.IsEmpty)
        {
            throw new RpcSerializationException($"{_payload.Length} bytes follow the value.");
        }
    }

    private void Read(Schema schema)
    {
        if (++_depth > MaxDepth)
        {
            throw new RpcSerializationException($"It's nested more than {MaxDepth} levels deep.");
        }

        if (json.BytesCommitted + json.BytesPending > MaxJsonBytes)
        {
            throw new RpcSerializationException($"It has more than {MaxJsonBytes >> 20} MiB as JSON.");
        }

        var type = NextType();
        if (type == MessagePackType.Nil)
        {
            Skip();
            json.WriteNullValue();
        }
        else
        {
            ReadNotNull(schema.Resolved, type);
        }

        _depth--;
    }

    private void ReadNotNull(Schema schema, MessagePackType type)
    {
        if (schema.Wire == Keywords.Json)
        {
            ReadJson();
        }
        else if (schema.Names is { } names)
        {
            ReadEnum(names, type);
        }
        else if (schema.Cases is { } cases)
        {
            ReadUnion(cases);
        }
        else if (schema.Wire is not null && schema.Scalar is { } scalar)
        {
            scalar.Read(ref _payload, json);
        }
        else if (schema.Values is { } values)
        {
            ReadDictionary(schema.Keys, values);
        }
        else if (schema.Members is { } members && type is MessagePackType.Map or MessagePackType.Array)
        {
            json.WriteStartObject();
            ReadMembers(members, type);
            json.WriteEndObject();
        }
        else
        {
            ReadAny(type, schema);
        }
    }

    private void ReadMembers(Members members, MessagePackType type)
    {
        var count = ReadHeader(type == MessagePackType.Map);
        for (var i = 0; i < count; i++)
        {
            var name = type == MessagePackType.Map ? ReadName() : i.ToString(CultureInfo.InvariantCulture);
            if (members.FindOnWire(name) is { } member)
            {
                json.WritePropertyName(member.Name);
                Read(member.Schema);
            }
            else if (type == MessagePackType.Array && NextType() == MessagePackType.Nil)
            {
                // A gap between the keys.
                Skip();
            }
            else
            {
                json.WritePropertyName(name);
                Read(Schema.Any);
            }
        }
    }

    private void ReadUnion(IReadOnlyList<Schema.Case> cases)
    {
        if (ReadHeader(isMap: false) != 2)
        {
            throw new RpcSerializationException("A derived type has no tag.");
        }

        var tag = NextType() == MessagePackType.Nil ? SkipNull() : ReadName();
        var derived = cases.FirstOrDefault(c => c.WireTag == tag)
            ?? throw new RpcSerializationException($"The description has no derived type with the tag '{tag}'.");
        var type = NextType();
        if (type is not (MessagePackType.Map or MessagePackType.Array) || derived.Schema.Resolved.Members is not { } members)
        {
            Read(derived.Schema);
            return;
        }

        json.WriteStartObject();
        if (derived.Name is not null)
        {
            json.WriteString(Keywords.Discriminator, derived.Name);
        }

        ReadMembers(members, type);
        json.WriteEndObject();
    }

    private void ReadDictionary(Schema? keys, Schema values)
    {
        var count = ReadHeader(isMap: true);
        json.WriteStartObject();
        for (var i = 0; i < count; i++)
        {
            json.WritePropertyName(keys is null && NextType() is MessagePackType.String or MessagePackType.Integer ? ReadName() : ReadKey(keys ?? Schema.Any));
            Read(values);
        }

        json.WriteEndObject();
    }

    /// <summary>Reads a key that isn't a text, and returns what its JSON would be.</summary>
    private string ReadKey(Schema schema)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            var reader = new PayloadReader(writer, _payload) { _depth = _depth };
            reader.Read(schema);
            _payload = reader._payload;
        }

        return JsonElement.Parse(buffer.WrittenSpan).ToString();
    }

    private void ReadEnum(EnumNames names, MessagePackType type)
    {
        if (type != MessagePackType.Integer)
        {
            ReadAny(type, Schema.Any);
            return;
        }

        var number = ReadInteger();
        if (names.Format(number) is { } name)
        {
            json.WriteStringValue(name);
        }
        else
        {
            // Any number is valid in C#.
            json.WriteNumberValue((decimal)number);
        }
    }

    private void ReadAny(MessagePackType type, Schema schema)
    {
        switch (type)
        {
            case MessagePackType.Map:
                ReadDictionary(keys: null, Schema.Any);
                break;
            case MessagePackType.Array:
                ReadArray(schema);
                break;
            case MessagePackType.Integer:
                json.WriteNumberValue((decimal)ReadInteger());
                break;
            case MessagePackType.Float:
                ReadFloat();
                break;
            case MessagePackType.Boolean:
                Scalar.Find("boolean")!.Read(ref _payload, json);
                break;
            case MessagePackType.String:
                json.WriteStringValue(ReadName());
                break;
            case MessagePackType.Binary:
                Scalar.Bytes.Read(ref _payload, json);
                break;
            default:
                ReadExtension();
                break;
        }
    }

    private void ReadArray(Schema schema)
    {
        var count = ReadHeader(isMap: false);
        json.WriteStartArray();
        for (var i = 0; i < count; i++)
        {
            Read(i < schema.Places?.Count ? schema.Places[i] : schema.Items ?? Schema.Any);
        }

        json.WriteEndArray();
    }

    /// <summary>Writes a number with as many digits as it needs. JSON has no infinity, so that's a text.</summary>
    private void ReadFloat()
    {
        var reader = new MessagePackReader(_payload);
        if (reader.NextCode == MessagePackCode.Float32 && reader.ReadSingle() is var single)
        {
            if (float.IsFinite(single))
            {
                json.WriteNumberValue(single);
            }
            else
            {
                json.WriteStringValue(single.ToString(CultureInfo.InvariantCulture));
            }
        }
        else if (reader.ReadDouble() is var number && double.IsFinite(number))
        {
            json.WriteNumberValue(number);
        }
        else
        {
            json.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
        }

        Advance(ref reader);
    }

    private void ReadJson()
    {
        var reader = new MessageReader(_payload);
        try
        {
            JsonFormat.Read(ref reader, json);
            _payload = reader.Rest;
        }
        catch (Exception e) when (e is InvalidDataException or JsonException or ArgumentException)
        {
            throw new RpcSerializationException(e.Message, e);
        }
    }

    private void ReadExtension()
    {
        var reader = new MessagePackReader(_payload);
        var extension = reader.ReadExtension();
        Advance(ref reader);
        json.WriteStartObject();
        json.WriteNumber("extension", extension.Header.TypeCode);
        json.WriteBase64String("data", extension.Data.ToArray());
        json.WriteEndObject();
    }

    private MessagePackType NextType() => _payload.IsEmpty
        ? throw new RpcSerializationException("It ends too early.")
        : new MessagePackReader(_payload).NextMessagePackType;

    private int ReadHeader(bool isMap)
    {
        var reader = new MessagePackReader(_payload);
        var count = isMap ? reader.ReadMapHeader() : reader.ReadArrayHeader();
        Advance(ref reader);
        return count;
    }

    private Int128 ReadInteger()
    {
        var reader = new MessagePackReader(_payload);
        Int128 number = _payload.Span[0] is (>= 0xd0 and <= 0xd3) or >= 0xe0 ? reader.ReadInt64() : reader.ReadUInt64();
        Advance(ref reader);
        return number;
    }

    /// <summary>Reads a text, or a number as text.</summary>
    private string ReadName()
    {
        if (NextType() == MessagePackType.Integer)
        {
            return ReadInteger().ToString(CultureInfo.InvariantCulture);
        }

        var reader = new MessagePackReader(_payload);
        var name = reader.ReadString() ?? "";
        Advance(ref reader);
        return name;
    }

    private string? SkipNull()
    {
        Skip();
        return null;
    }

    private void Skip() => _payload = _payload[1..];

    private void Advance(ref MessagePackReader reader) => _payload = _payload[(int)reader.Consumed..];
}
