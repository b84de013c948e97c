using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Messages;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Json;

/// <summary>
/// A type that System.Text.Json converts: it has a [JsonConverter] or extension data, or RpcNet doesn't know its members.
/// </summary>
internal abstract class LibraryForm : JsonForm
{
    /// <summary>Whether the converter may return null.</summary>
    public bool AllowsNull { get; set; }

    public abstract JsonObject Describe();

    /// <summary>Whether a text of a query must be read as JSON, because the converter takes a number or an object.</summary>
    public abstract bool NeedsRawText(string text);
}

/// <inheritdoc/>
/// <param name="converter">The converter that the member names; null for the type's own.</param>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only MapRpcService leads here, and it warns.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class LibraryForm<T>(JsonConverter? converter) : LibraryForm
{
    private readonly JsonTypeInfo<T> _info = LibraryOptions.GetTypeInfo<T>(converter);

    /// <summary>A form is built in the scope of its contract, and used outside it.</summary>
    private readonly MessageScope? _scope = MessageScope.Current;

    /// <summary>What a converter may take a key for. Nothing says which it is, so they're tried in this order.</summary>
    private enum KeyForm
    {
        Text,
        PropertyName,
        Json,
    }

    public override bool IsText => _info.Kind == JsonTypeInfoKind.None;

    public override bool HandlesNull => default(T) is null && _info.Converter is IGuardedConverter { HandleNull: true };

    private JsonConverter<T>? KeyConverter => _info.Converter is IGuardedConverter { HasKeys: true } and JsonConverter<T> own ? own : null;

    private JsonKeyCheck KeyCheck => field ??= JsonKeyCheck.Create(_info);

    public override JsonObject Describe() => LibraryOptions.Describe(_info);

    public override bool NeedsRawText(string text) =>
        TryReadKey(text, KeyForm.Text, out _) is not null && TryReadKey(text, KeyForm.Json, out _) is null;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        var position = json.TokenStartIndex;
        var isKey = json.TokenType == JsonTokenType.PropertyName;
        T? value;
        try
        {
            using var limit = new AllocationLimit(payload.MaxObjectBytes);
            value = isKey ? ReadKey(payload.GetText(json), payload) : ReadValue(ref json, payload);
        }
        catch (Exception e) when (e is not (OutOfMemoryException or JsonInputException) && e.GetBaseException() is not ExpansionException)
        {
            // A converter or constructor can throw any exception for invalid input.
            var message = ArgumentsForm.ExplainRefusal(e, e.Message.Split(" Path: ")[0]);
            throw payload.Error(position, message, (e as JsonException)?.Path?.TrimStart('$') ?? "", e);
        }

        if (value is not null)
        {
            using var entered = MessageScope.Enter(_scope);
            MessagePackRpcSerializer.Default.Serialize(new BoundedWriter(payload.Buffer, payload.MaxBytes - payload.Buffer.Count), value);
        }
        else
        {
            payload.Buffer.Write(AllowsNull && !isKey
                ? [MessagePackCode.Nil]
                : throw payload.Error(position, "Expected a value, but found null."));
        }
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        var text = Scratch.Rent();
        try
        {
            // It throws unless the converter has written exactly one value.
            json.WriteRawValue(Serialize(Deserialize(ref payload), text, dialect));
        }
        finally
        {
            Scratch.Return(text);
        }
    }

    /// <summary>A value that isn't a text becomes what the converter writes for keys, or else its JSON.</summary>
    public override void WriteKey(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        using var text = new PooledBufferWriter();
        var key = Deserialize(ref payload);
        var value = JsonElement.Parse(Serialize(key, text, dialect));
        if (value.ValueKind != JsonValueKind.String && KeyConverter is { } own)
        {
            own.WriteAsPropertyName(json, key!, _info.Options);
        }
        else
        {
            json.WritePropertyName(dialect.KeyOf(value));
        }
    }

    private T? ReadValue(ref Utf8JsonReader json, PayloadWriter payload) => KeyCheck.IsNeeded
        ? JsonSerializer.Deserialize(KeyCheck.Prepare(payload.TakeValue(ref json).Span), _info)
        : JsonSerializer.Deserialize(ref json, _info);

    private T? Deserialize(ref MessageReader payload)
    {
        if (payload.TryReadNil())
        {
            return default;
        }

        using var entered = MessageScope.Enter(_scope);
        var rest = payload.Rest;
        var value = MessagePackRpcSerializer.Default.Deserialize<T>(ref rest);
        payload.Advance(payload.Rest.Length - rest.Length);
        return value;
    }

    /// <summary>A converter can write anything. A line break would end a server-sent event.</summary>
    private ReadOnlySpan<byte> Serialize(T? value, PooledBufferWriter text, JsonDialect dialect)
    {
        using (var json = new Utf8JsonWriter(text, dialect.WriterOptions))
        {
            JsonSerializer.Serialize(json, value!, _info);
        }

        text.Written.Replace((byte)'\n', (byte)' ');
        text.Written.Replace((byte)'\r', (byte)' ');
        return Utf8.IsValid(text.Written) ? text.Written : throw new JsonException("A converter has written a text that isn't UTF-8.");
    }

    /// <summary>Begins with the form that the last key had, because exceptions are slow.</summary>
    private T? ReadKey(string text, PayloadWriter payload)
    {
        const int Forms = 3;
        Exception? first = null;
        for (var i = 0; i < Forms; i++)
        {
            var form = (payload.Hints.GetValueOrDefault(this) + i) % Forms;
            if (TryReadKey(text, (KeyForm)form, out var value) is not { } refusal)
            {
                payload.Hints[this] = form;
                return value;
            }

            first ??= refusal;
        }

        throw first!;
    }

    /// <summary>Returns the converter's refusal; null if it has read the key.</summary>
    private Exception? TryReadKey(string text, KeyForm form, out T? value)
    {
        value = default;
        try
        {
            if (form != KeyForm.PropertyName)
            {
                value = JsonSerializer.Deserialize(form == KeyForm.Text ? JsonSerializer.Serialize(text) : text, _info);
                return null;
            }

            var json = new Utf8JsonReader([(byte)'{', .. JsonSerializer.SerializeToUtf8Bytes(text), .. ":0}"u8]);
            json.Read();
            json.Read();
            value = (KeyConverter ?? throw new NotSupportedException()).ReadAsPropertyName(ref json, typeof(T), _info.Options);
            return null;
        }
        catch (Exception e) when (e is not (OutOfMemoryException or ExpansionException))
        {
            return e;
        }
    }
}
