using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>
/// The JSON of one type of a contract. It converts to and from the type's MessagePack, so that the generated code creates the objects, and
/// callers with JSON get the same members as all others. Forms are built from local types, or from a peer's description.
/// </summary>
/// <remarks>A form doesn't change once its builder has returned it, and can be used concurrently.</remarks>
internal abstract class JsonForm
{
    /// <summary>A key that's a map with such keys doubles its escapes on each level.</summary>
    private const int MaxKeyBytes = 16 << 20;

    /// <summary>The type, if it's a local one whose schema has a name.</summary>
    public Type? Type { get; init; }

    /// <summary>The end of "expected …".</summary>
    public virtual string Expected => "an object";

    /// <summary>Whether a text can stand for the value, as in a dictionary's key or a query.</summary>
    public virtual bool IsText => false;

    /// <summary>Whether the form converts null itself.</summary>
    public virtual bool HandlesNull => false;

    /// <summary>The form of a collection's elements; null for other values.</summary>
    public virtual JsonForm? Element => null;

    /// <summary>The form of the value if it isn't null.</summary>
    public virtual JsonForm NotNull => this;

    public static bool IsString(in Utf8JsonReader json) => json.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;

    /// <summary>Returns the MessagePack of a member's name or key, or of a derived type's tag: a string, a long or null.</summary>
    public static byte[] PackName(object? name)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessageWriter(bytes);
        if (name is long number)
        {
            writer.Write(number);
        }
        else
        {
            writer.Write((string?)name);
        }

        writer.Flush();
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Converts the value that begins at the reader's token, and leaves the reader at its last one.</summary>
    /// <inheritdoc cref="PayloadWriter.Convert" path="/exception"/>
    public abstract void Read(ref Utf8JsonReader json, PayloadWriter payload);

    /// <summary>Converts the payload's next value.</summary>
    public void Write(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        if (payload.NextCode == MessagePackCode.Nil && !HandlesNull)
        {
            payload.Advance(1);
            json.WriteNullValue();
        }
        else
        {
            WriteValue(ref payload, json, dialect);
        }
    }

    /// <summary>Converts a whole payload to JSON without line breaks. The payload and the form can come from a peer.</summary>
    /// <exception cref="RpcSerializationException">The value has no JSON.</exception>
    public void Write(ReadOnlyMemory<byte> payload, IBufferWriter<byte> output, JsonDialect dialect, JsonWriterOptions? options = null)
    {
        var reader = new MessageReader(payload);
        try
        {
            using var json = new Utf8JsonWriter(output, options ?? dialect.WriterOptions);
            Write(ref reader, json, dialect);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or RpcSerializationException))
        {
            // A converter can throw any exception.
            throw new RpcSerializationException($"The value can't be written as JSON: {e.Message}", e);
        }

        if (!reader.Rest.IsEmpty)
        {
            throw new RpcSerializationException($"{reader.Rest.Length} bytes follow the value.");
        }
    }

    /// <summary>Converts the payload's next value, which isn't nil unless the form handles that.</summary>
    public abstract void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect);

    /// <summary>Converts the payload's next value to a property's name.</summary>
    public virtual void WriteKey(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var key = new Utf8JsonWriter(new BoundedWriter(buffer, MaxKeyBytes), dialect.WriterOptions))
        {
            Write(ref payload, key, dialect);
        }

        json.WritePropertyName(dialect.KeyOf(JsonElement.Parse(buffer.WrittenSpan)));
    }

    protected static Int128 ReadInteger(ref MessageReader payload) =>
        payload.NextCode == MessagePackCode.UInt64 ? payload.ReadUInt64() : payload.ReadInt64();

    /// <summary>Reads what <see cref="PackName"/> writes, in any of its encodings.</summary>
    protected static object? ReadName(ref MessageReader payload) =>
        payload.NextType == MessagePackType.Integer ? payload.ReadInt64() : payload.ReadString();

    protected static string Format(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
}

/// <summary>A value or null.</summary>
internal sealed class NullableForm(JsonForm inner) : JsonForm
{
    public override bool IsText => inner.IsText;

    public override bool HandlesNull => inner.HandlesNull;

    public override JsonForm NotNull => inner;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        if (json.TokenType == JsonTokenType.Null && !HandlesNull)
        {
            payload.Buffer.Write([MessagePackCode.Nil]);
        }
        else
        {
            inner.Read(ref json, payload);
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect) =>
        inner.WriteValue(ref payload, json, dialect);
}
