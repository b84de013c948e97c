using System.Text;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.JsonForms;

/// <summary>An array with any number of elements of one type, or a tuple with an element for each place.</summary>
internal sealed class ListForm : JsonForm
{
    /// <summary>The elements that have no place.</summary>
    public JsonForm Items { get; set; } = WireForm.Instance;

    /// <summary>The elements of a tuple; null for a list.</summary>
    public JsonForm[]? Places { get; init; }

    /// <inheritdoc cref="SetItems.FindRepeatTest"/>
    public SetItems.RepeatTest? IgnoresRepeatOf { get; init; }

    public override string Expected => "an array";

    public override JsonForm? Element => Places is null ? Items : null;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        payload.Require(json, JsonTokenType.StartArray, Expected);
        var position = json.TokenStartIndex;
        var start = payload.Buffer.Count;
        var count = 0;
        var dropped = 0;
        var seen = IgnoresRepeatOf is null ? null : new Dictionary<string, SeenItem>(StringComparer.Ordinal);
        for (; json.Read() && json.TokenType != JsonTokenType.EndArray; count++)
        {
            if (count >= Places?.Length)
            {
                json.Skip();
                continue;
            }

            payload.Enter(count);
            var item = payload.Buffer.Count;
            var text = (int)json.TokenStartIndex;
            var builtBytes = payload.BuiltBytes;
            (Places?[count] ?? Items).Read(ref json, payload);
            if (seen is not null)
            {
                // The MessagePack of a built object has a number of its own, so such items are compared by their JSON.
                var hasBuilt = payload.BuiltBytes != builtBytes;
                var key = hasBuilt ? payload.Source[text..(int)json.BytesConsumed] : payload.Buffer.WrittenSpan[item..];
                if (IsIgnoredRepeat(Encoding.Latin1.GetString(key), item..payload.Buffer.Count, seen, payload))
                {
                    payload.Buffer.Truncate(item);
                    dropped++;
                }
            }

            payload.Leave();
        }

        if (Places is not null && count != Places.Length)
        {
            throw payload.Error(position, payload.Dialect.WrongLength(Places.Length, count));
        }

        payload.InsertHeader(start, MessagePackType.Array, count - dropped);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        payload.Enter();
        json.WriteStartArray();
        var count = payload.ReadHeader(isMap: false);
        for (var i = 0; i < count; i++)
        {
            (i < Places?.Length ? Places[i] : Items).Write(ref payload, json, dialect);
        }

        json.WriteEndArray();
        payload.Leave();
    }

    private bool IsIgnoredRepeat(string key, Range item, Dictionary<string, SeenItem> seen, PayloadWriter payload)
    {
        if (seen.TryAdd(key, new(item, IgnoresRepeats: null)))
        {
            return false;
        }

        using var limit = new AllocationLimit(payload.MaxObjectBytes);
        var first = seen[key];
        var bytes = payload.Buffer.WrittenMemory;
        var isIgnored = first.IgnoresRepeats ?? IgnoresRepeatOf!(bytes[first.Place], bytes[item]);
        seen[key] = first with { IgnoresRepeats = isIgnored };
        return isIgnored;
    }

    /// <param name="Place">Its MessagePack.</param>
    /// <param name="IgnoresRepeats">Null until it's repeated.</param>
    private readonly record struct SeenItem(Range Place, bool? IgnoresRepeats);
}

/// <summary>An object whose names are a dictionary's keys, as they are.</summary>
internal sealed class DictionaryForm(JsonForm keys) : JsonForm
{
    public JsonForm Keys => keys;

    public JsonForm Values { get; set; } = WireForm.Instance;

    public override JsonForm Element => Values;

    public override void Read(ref Utf8JsonReader json, PayloadWriter payload)
    {
        payload.Require(json, JsonTokenType.StartObject, Expected);
        var start = payload.Buffer.Count;

        // Two names can be the same key, such as "1" and "01".
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            payload.EnterKey(json);
            var key = payload.Buffer.Count;
            keys.Read(ref json, payload);
            if (!seen.Add(Encoding.Latin1.GetString(payload.Buffer.WrittenSpan[key..])))
            {
                throw payload.Error(json.TokenStartIndex, payload.Dialect.Twice);
            }

            json.Read();
            Values.Read(ref json, payload);
            payload.Leave();
        }

        payload.InsertHeader(start, MessagePackType.Map, seen.Count);
    }

    public override void WriteValue(ref MessageReader payload, Utf8JsonWriter json, JsonDialect dialect)
    {
        payload.Enter();
        json.WriteStartObject();
        for (var left = payload.ReadHeader(isMap: true); left > 0; left--)
        {
            keys.WriteKey(ref payload, json, dialect);
            Values.Write(ref payload, json, dialect);
        }

        json.WriteEndObject();
        payload.Leave();
    }
}
