using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using RpcNet.Framing;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.Json;

/// <summary>A type with derived types. A property, in any place, names the one that an object has.</summary>
/// <param name="type">The base type.</param>
/// <param name="discriminator">The name of that property.</param>
internal sealed class UnionForm(Type type, string discriminator) : JsonForm
{
    public Case[] Cases { get; set; } = [];

    private string Expected => string.Join(" or ", Cases.Where(static c => c.Name is not null).Select(static c => $"\"{c.Name}\"").Distinct());

    public override void Read(ref Utf8JsonReader json, PooledBufferWriter payload)
    {
        Require(json, JsonTokenType.StartObject, "an object");
        var found = FindCase(json) ?? Array.Find(Cases, static c => c.Name is null) ?? throw JsonInputException.Missing(discriminator);
        payload.Write(found.Prefix);
        found.Form.Read(ref json, payload);
    }

    public override JsonObject Describe(SchemaSet schemas) => schemas.Refer(type, () =>
    {
        var distinct = Cases.DistinctBy(static c => c.Form).ToArray();
        var cases = Array.ConvertAll(distinct, c => schemas.Refer(type, () => DescribeCase(c, schemas), c.Form.Type));
        var schema = new JsonObject { [Array.Exists(Cases, static c => c.Name is null) ? "anyOf" : "oneOf"] = new JsonArray(cases) };
        if (schema.ContainsKey("oneOf"))
        {
            var mapping = new JsonObject(distinct.Zip(cases, static (c, reference) => KeyValuePair.Create(c.Name!, reference["$ref"]!.DeepClone()))!);
            schema["discriminator"] = new JsonObject { ["propertyName"] = discriminator, ["mapping"] = mapping };
        }

        return schema;
    });

    public override JsonMember? FindMember(string name) => Cases.Select(c => c.Form.FindMember(name)).FirstOrDefault(static m => m is not null);

    protected override void WriteNotNull(ref MessageReader payload, Utf8JsonWriter json)
    {
        foreach (var (mark, prefix, form) in Cases)
        {
            if (payload.Ahead.StartsWith(prefix))
            {
                payload.Advance(prefix.Length);
                json.WriteStartObject();
                if (mark is int number)
                {
                    json.WriteNumber(discriminator, number);
                }
                else if (mark is string name)
                {
                    json.WriteString(discriminator, name);
                }

                form.WriteMembers(ref payload, json);
                json.WriteEndObject();
                return;
            }
        }

        throw new RpcSerializationException($"A value of {type.Name} has an unknown tag.");
    }

    /// <summary>Reads ahead with a copy of the reader. Returns null without the property.</summary>
    private Case? FindCase(Utf8JsonReader json)
    {
        Case? found = null;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var isDiscriminator = GetText(json) == discriminator;
            json.Read();
            try
            {
                if (isDiscriminator)
                {
                    var name = found is null ? GetText(json) : throw JsonInputException.Twice();
                    found = Array.Find(Cases, c => c.Name == name) ?? throw JsonInputException.Unexpected(json, Expected);
                }
            }
            catch (JsonInputException e) when (e.AddStep($".{discriminator}"))
            {
                throw;
            }

            json.Skip();
        }

        return found;
    }

    private JsonObject DescribeCase(Case derived, SchemaSet schemas)
    {
        var schema = derived.Form.DescribeMembers(schemas);
        if (derived.Name is not null)
        {
            var (kind, value) = derived.Mark is int number ? ("integer", (JsonNode)number) : ("string", derived.Name);
            schema["properties"]!.AsObject().Insert(0, discriminator, new JsonObject { ["type"] = kind, ["enum"] = new JsonArray(value), ["default"] = value.DeepClone() });
            (schema["required"] ??= new JsonArray()).AsArray().Insert(0, discriminator);
        }

        return schema;
    }

    /// <param name="Mark">The text or number that names it in JSON; null for the base type.</param>
    /// <param name="Prefix">The MessagePack before its value: for each level, the header of an array of two and a tag.</param>
    /// <param name="Form">Its members.</param>
    internal sealed record Case(object? Mark, byte[] Prefix, ObjectForm Form)
    {
        public const byte Header = MessagePackCode.MinFixArray + 2;

        public string? Name { get; } = Mark is null ? null : Convert.ToString(Mark, CultureInfo.InvariantCulture);
    }
}
