using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>Writes JSON that a schema accepts.</summary>
internal sealed class ExampleWriter(Utf8JsonWriter json)
{
    /// <summary>From here on, only what must be there is written. A few types that refer to each other could otherwise fill any memory.</summary>
    private const int SoftLimit = 16 << 10;

    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly HashSet<string> _open = [];

    public static string Write(Schema schema)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Readable))
        {
            new ExampleWriter(json).WriteValue(schema);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Returns the JSON of an optional argument's default value; null if it has none that can be shown.</summary>
    public static string? FormatDefault(SchemaMember member)
    {
        if (member.Default is not { Length: < SoftLimit } payload)
        {
            return null;
        }

        try
        {
            return member.Schema.ToJson(payload, SoftLimit, Readable).GetRawText();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The default comes from a peer, and a converter can throw any exception for it.
            return null;
        }
    }

    private void WriteValue(Schema schema)
    {
        var name = schema.DefinitionName;
        if (!CanOpen(schema))
        {
            json.WriteNullValue();
            return;
        }

        if (schema.Example is { ValueKind: not JsonValueKind.Undefined } example)
        {
            example.WriteTo(json);
            return;
        }

        if (name is not null)
        {
            _open.Add(name);
        }

        WriteNotNull(schema.Resolved);
        if (name is not null)
        {
            _open.Remove(name);
        }
    }

    private void WriteNotNull(Schema schema)
    {
        switch (schema.NotNull)
        {
            case UnionForm union:
                var derived = Array.Find(union.Cases, c => CanOpen((Schema)c.Form)) ?? union.Cases.FirstOrDefault();
                WriteObject((derived?.Form as Schema)?.Resolved.Members, derived?.Name);
                break;
            case DictionaryForm { Values: Schema values } dictionary:
                json.WriteStartObject();
                if (CanOpen(values))
                {
                    json.WritePropertyName(dictionary.Keys is Schema { Resolved: { Kind: "string" } keys } ? TextOf(keys) : "key");
                    WriteValue(values);
                }

                json.WriteEndObject();
                break;
            case ListForm list:
                json.WriteStartArray();
                foreach (var place in list.Places ?? (CanOpen((Schema)list.Items) ? [list.Items] : []))
                {
                    WriteValue((Schema)place);
                }

                json.WriteEndArray();
                break;
            case not null when schema.Kind == "object":
                WriteObject(schema.Members, discriminator: null);
                break;
            case not null when schema.Kind == "string" || schema.NotNull is EnumForm:
                json.WriteStringValue(TextOf(schema));
                break;
            default:
                json.WriteRawValue(TextOf(schema));
                break;
        }
    }

    private void WriteObject(SchemaMembers? members, string? discriminator)
    {
        json.WriteStartObject();
        if (discriminator is not null)
        {
            json.WriteString(Keywords.Discriminator, discriminator);
        }

        foreach (var member in members?.All ?? [])
        {
            if (CanOpen(member.Schema) && FormatDefault(member) is { } known and not "null")
            {
                json.WritePropertyName(member.Name);
                json.WriteRawValue(known, skipInputValidation: true);
            }
            else if (CanOpen(member.Schema))
            {
                json.WritePropertyName(member.Name);
                WriteValue(member.Schema);
            }
            else if (member.IsRequired || (member.Substitute is not null && member.Default is null))
            {
                json.WriteNull(member.Name);
            }
        }

        json.WriteEndObject();
    }

    /// <summary>Whether the value can be written: its type isn't being written already, and there's room.</summary>
    private bool CanOpen(Schema schema) =>
        json.BytesPending + json.BytesCommitted < SoftLimit
        && schema.Example is not { ValueKind: JsonValueKind.Undefined }
        && (schema.DefinitionName is not { } name || !_open.Contains(name));

    private static string TextOf(Schema schema) => schema.Wire switch
    {
        _ when schema.NotNull is EnumForm choice => choice.Names.FirstOrDefault() ?? "0",
        "binary" or Keywords.Raw => "AAE=",
        "char" or "rune" => "a",
        "clock-time" => "2026-01-31T12:00:00",
        "timestamp" => "2026-01-31T12:00:00Z",
        "timestamp-offset" => "2026-01-31T12:00:00+01:00",
        "duration" => "00:00:01",
        "time" => "12:00:00",
        "date" => "2026-01-31",
        "uuid" => "0f8fad5b-d9cb-469f-a165-70867728950e",
        "decimal" => "9.99",
        _ => (schema.NotNull as ScalarForm)?.Name switch
        {
            "boolean" => "true",
            "number" or "single" or "half" => "1.5",
            "integer" or "unsigned" or "bigint" or "int128" or "uint128" => "1",
            "string" when schema.Find("format")?.ToString() is "uri-reference" => "https://example.com",
            "string" when schema.Find("format")?.ToString() is "version" => "1.2.3",
            "string" when schema.Kind == "string" => "text",
            _ => "null",
        },
    };
}
