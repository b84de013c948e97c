using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>An array with any number of elements of one type, or a tuple with an element for each place.</summary>
/// <param name="owner">The application's own collection class, which can contain itself; otherwise null.</param>
internal sealed class ListForm(Type? owner, bool isTuple) : JsonForm
{
    public JsonForm[] Places { get; set; } = [];

    public override JsonForm? Element => isTuple ? null : Places[0];

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        Require(json, JsonTokenType.StartArray, "an array");
        var (header, count) = (BeginHeader(payload, isMap: false), 0);
        try
        {
            for (; json.Read() && json.TokenType != JsonTokenType.EndArray && !(isTuple && count == Places.Length); count++)
            {
                Places[isTuple ? count : 0].Read(ref json, payload);
            }
        }
        catch (JsonInputException e) when (e.AddStep(FormattableString.Invariant($"[{count}]")))
        {
            throw;
        }

        EndHeader(payload, header, !isTuple || (count == Places.Length && json.TokenType == JsonTokenType.EndArray)
            ? count
            : throw new JsonInputException(FormattableString.Invariant($"Expected an array of {Places.Length} elements.")));
    }

    public override JsonObject Describe(SchemaSet schemas) => schemas.Refer(owner, () => !isTuple
        ? new JsonObject { ["type"] = "array", ["items"] = Places[0].Describe(schemas) }
        : new JsonObject
        {
            ["type"] = "array",
            ["items"] = new JsonObject { ["anyOf"] = new JsonArray([.. Places.Select(p => p.Describe(schemas)).DistinctBy(static s => s.ToJsonString())]) },
            ["minItems"] = Places.Length,
            ["maxItems"] = Places.Length,
        });

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        json.WriteStartArray();
        for (var (i, count) = (0, payload.ReadHeader(isMap: false)); i < count; i++)
        {
            Places[isTuple ? i : 0].Write(ref payload, json);
        }

        json.WriteEndArray();
    }
}

/// <summary>An object whose names are a dictionary's keys, as they are.</summary>
/// <param name="owner">The application's own collection class, which can contain itself; otherwise null.</param>
internal sealed class DictionaryForm(Type? owner, JsonForm keys) : JsonForm
{
    public JsonForm Values { get; set; } = null!;

    public override JsonForm Element => Values;

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        Require(json, JsonTokenType.StartObject, "an object");
        var header = BeginHeader(payload, isMap: true);

        // Two names can be the same key, such as "1" and "01".
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var name = json.ValueSpan;
            try
            {
                var start = payload.Count;
                keys.Read(ref json, payload);
                if (!seen.Add(Encoding.Latin1.GetString(payload.WrittenSpan[start..])))
                {
                    throw JsonInputException.Twice();
                }

                json.Read();
                Values.Read(ref json, payload);
            }
            catch (JsonInputException e) when (e.AddStep($"[{JsonInputException.Shorten(name)}]"))
            {
                throw;
            }
        }

        EndHeader(payload, header, seen.Count);
    }

    public override JsonObject Describe(SchemaSet schemas) =>
        schemas.Refer(owner, () => new JsonObject { ["type"] = "object", ["additionalProperties"] = Values.Describe(schemas) });

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        for (var left = payload.ReadHeader(isMap: true); left > 0; left--)
        {
            if (payload.NextType == MessagePackType.String)
            {
                json.WritePropertyName(payload.ReadUtf8());
            }
            else
            {
                json.WritePropertyName(ToText(keys, ref payload));
            }

            Values.Write(ref payload, json);
        }

        json.WriteEndObject();
    }
}
