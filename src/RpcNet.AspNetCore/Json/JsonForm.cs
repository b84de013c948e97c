using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// The JSON of one type of a contract. It converts to and from the type's MessagePack, so that the generated code creates the objects and HTTP
/// callers get the same members as all others.
/// </summary>
/// <remarks>A form doesn't change once its builder has returned it, and can be used concurrently.</remarks>
internal abstract class JsonForm
{
    /// <summary>As in ASP.NET Core, characters that only matter in HTML aren't escaped.</summary>
    public static JsonWriterOptions WriterOptions { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Whether a text can stand for the value, as in a dictionary's key or a query.</summary>
    public virtual bool IsText => false;

    /// <summary>The form of a collection's elements; null for other values.</summary>
    public virtual JsonForm? Element => null;

    /// <summary>The form of the value if it isn't null.</summary>
    public virtual JsonForm NotNull => this;

    /// <summary>Converts the value that begins at the reader's token, and leaves the reader at its last one.</summary>
    /// <exception cref="JsonInputException">The JSON isn't such a value.</exception>
    /// <exception cref="JsonException">It isn't JSON.</exception>
    public abstract void Read(ref Utf8JsonReader json, PooledBufferWriter payload);

    /// <summary>Converts the payload's next value.</summary>
    public void Write(ref MessageReader payload, Utf8JsonWriter json)
    {
        if (payload.TryReadNil())
        {
            json.WriteNullValue();
        }
        else
        {
            WriteNotNull(ref payload, json);
        }
    }

    /// <summary>Converts a whole payload.</summary>
    /// <exception cref="RpcSerializationException">The value has no JSON.</exception>
    public void Write(ReadOnlyMemory<byte> payload, IBufferWriter<byte> output)
    {
        try
        {
            var reader = new MessageReader(payload);
            using var json = new Utf8JsonWriter(output, WriterOptions);
            Write(ref reader, json);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or RpcSerializationException))
        {
            throw new RpcSerializationException($"The value can't be written as JSON: {e.Message}", e);
        }
    }

    /// <summary>Returns the JSON Schema.</summary>
    public abstract JsonObject Describe(SchemaSet schemas);

    /// <summary>Finds a member by its name in C#; null if there's none.</summary>
    public virtual JsonMember? FindMember(string name) => null;

    protected abstract void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json);

    /// <summary>Begins a map or an array whose length isn't known yet. Returns the place for <see cref="EndHeader"/>.</summary>
    protected static int BeginHeader(PooledBufferWriter payload, bool isMap)
    {
        payload.GetSpan(5)[0] = isMap ? MessagePackCode.Map32 : MessagePackCode.Array32;
        payload.Advance(5);
        return payload.Count - 4;
    }

    protected static void EndHeader(PooledBufferWriter payload, int place, int count) => BinaryPrimitives.WriteInt32BigEndian(payload.Written[place..], count);

    protected static void Require(in Utf8JsonReader json, JsonTokenType token, string expected)
    {
        if (json.TokenType != token)
        {
            throw JsonInputException.Unexpected(json, expected);
        }
    }

    /// <summary>Returns a text, a name, or the digits of a number.</summary>
    public static string GetText(in Utf8JsonReader json)
    {
        try
        {
            return json.TokenType is JsonTokenType.String or JsonTokenType.PropertyName ? json.GetString()! : Encoding.UTF8.GetString(json.ValueSpan);
        }
        catch (InvalidOperationException)
        {
            throw JsonInputException.NotUnicode();
        }
    }

    /// <summary>Returns the next value's JSON, without the quotes of a text.</summary>
    protected static string ToText(JsonForm form, ref MessageReader payload)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, WriterOptions))
        {
            form.Write(ref payload, json);
        }

        var value = JsonElement.Parse(buffer.WrittenSpan);
        return value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
    }
}

/// <summary>A value or null.</summary>
internal sealed class NullableForm(JsonForm inner) : JsonForm
{
    public override bool IsText => inner.IsText;

    public override JsonForm NotNull => inner;

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        if (json.TokenType == JsonTokenType.Null)
        {
            payload.Write([MessagePackCode.Nil]);
        }
        else
        {
            inner.Read(ref json, payload);
        }
    }

    public override JsonObject Describe(SchemaSet schemas)
    {
        var schema = inner.Describe(schemas);
        if (schema["type"] is JsonValue type)
        {
            schema["type"] = new JsonArray(type.DeepClone(), "null");
            return schema;
        }

        return schema.Count == 0 ? schema : new JsonObject { ["oneOf"] = new JsonArray(new JsonObject { ["type"] = "null" }, schema) };
    }

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json) => inner.Write(ref payload, json);
}
