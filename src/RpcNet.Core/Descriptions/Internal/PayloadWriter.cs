using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Messages;

namespace RpcNet.Descriptions.Internal;

/// <summary>Converts JSON to MessagePack, as a schema says. Errors name the place in the JSON.</summary>
internal sealed class PayloadWriter(IBufferWriter<byte> payload, JsonSource source)
{
    public static readonly JsonElement Null = JsonElement.Parse("null");

    /// <summary>JSON can't be nested more deeply. But a schema can say that a value is in itself.</summary>
    private const int MaxDepth = 128;

    private const string WithoutDefaults = "The server doesn't say its default values, so give every argument, or update RpcNet there";

    private static readonly JsonElement NoArguments = JsonElement.Parse("{}");

    private int _depth;

    /// <summary>Writes the arguments of a call.</summary>
    /// <exception cref="JsonException">The JSON doesn't match.</exception>
    public void WriteArguments(Members parameters)
    {
        var isGiven = source.Value.ValueKind != JsonValueKind.Undefined;
        var json = isGiven ? source.Value : NoArguments;
        var values = isGiven || parameters is not { HasDefaults: false, All: [{ Schema.AllowsNull: true }] } ? MatchArguments(parameters, json) : [];
        if (parameters.All.Count > 1)
        {
            Header(parameters.All.Count, isMap: false);
        }

        foreach (var parameter in parameters.All)
        {
            if (parameter.Default is { } bytes && !values.ContainsKey(parameter.Name))
            {
                payload.Write(bytes);
            }
            else if (!parameters.HasDefaults && !values.ContainsKey(parameter.Name))
            {
                // Null would replace a default that the parameter may have.
                var expected = parameter.Schema.IsAny ? "a value" : Expected(parameter.Schema.Resolved);
                throw source.Error(json, parameter.Name, $"missing; expected {expected}{(parameter.Schema.AllowsNull ? ", or null" : "")}. {WithoutDefaults}");
            }
            else
            {
                Write(parameter.Schema, ValueOf(parameter, values, json, path: ""), parameter.Name);
            }
        }
    }

    /// <summary>The first argument can stand alone if no other is required, so a command keeps working when optional ones are added.</summary>
    private Dictionary<string, JsonElement> MatchArguments(Members parameters, JsonElement json)
    {
        var isObject = json.ValueKind == JsonValueKind.Object;
        if (parameters.All is [var first, ..] && parameters.All.Skip(1).All(static p => p.Default is not null))
        {
            var takesObject = first.Schema.IsAny || first.Schema.Resolved.Type == "object";
            var names = isObject ? json.EnumerateObject().Select(static p => p.Name).ToList() : null;
            var standsAlone = names switch
            {
                null => true,
                [] => takesObject && first.Default is null,
                _ when names.Exists(name => parameters.Find(name) == first) => false,
                _ when first.Default is not null && names.TrueForAll(name => parameters.Find(name) is not null) => false,
                _ => takesObject || first.Schema.Resolved.Cases is not null || parameters.All.Count == 1,
            };
            if (standsAlone)
            {
                return new() { [first.Name] = json };
            }
        }

        return isObject ? Match(json, parameters, path: "") : throw Unexpected("", $"an object with {parameters}", json);
    }

    /// <summary>Writes a value.</summary>
    /// <exception cref="JsonException">The JSON doesn't match.</exception>
    public void Write(Schema schema, JsonElement json, string path)
    {
        if (schema.IsAny)
        {
            WriteAny(schema, json, path);
        }
        else if (json.ValueKind != JsonValueKind.Null)
        {
            WriteNotNull(schema.Resolved, json, path);
        }
        else if (schema.AllowsNull)
        {
            WriteNull();
        }
        else
        {
            throw Unexpected(path, Expected(schema.Resolved), json);
        }
    }

    private void WriteNotNull(Schema schema, JsonElement json, string path)
    {
        if (++_depth > MaxDepth)
        {
            throw source.Error(json, path, "nested too deeply");
        }

        if (schema.IsAny)
        {
            WriteAny(schema, json, path);
        }
        else if (schema.Cases is { } cases)
        {
            WriteUnion(cases, json, path);
        }
        else if (schema.Type == "object")
        {
            Require(json, JsonValueKind.Object, "an object", path);
            if (schema.Values is { } values)
            {
                WriteDictionary(schema.Keys?.Resolved, values, json, path);
            }
            else
            {
                WriteObject(schema.Members, json, path);
            }
        }
        else if (schema.Type == "array")
        {
            Require(json, JsonValueKind.Array, "an array", path);
            WriteArray(schema, json, path);
        }
        else
        {
            WriteScalar(schema, json, path);
        }

        _depth--;
    }

    private void WriteObject(Members? members, JsonElement json, string path)
    {
        if (members is null)
        {
            WriteAny(json, path);
            return;
        }

        var values = Match(json, members, path);
        var written = members.All.Where(m => values.ContainsKey(m.Name) || m.IsRequired).ToList();

        // With keys, a property can be left out of a map but not out of an array.
        if (members.HasKeys && written.Count == members.All.Count)
        {
            Header(members.ArrayLength, isMap: false);
            for (var i = 0; i < members.ArrayLength; i++)
            {
                if (members.FindOnWire(i.ToString(CultureInfo.InvariantCulture)) is { } member)
                {
                    Write(member.Schema, ValueOf(member, values, json, path), Join(path, member.Name));
                }
                else
                {
                    WriteNull();
                }
            }

            return;
        }

        Header(written.Count, isMap: true);
        foreach (var member in written)
        {
            if (member.Key is { } key)
            {
                WriteInteger(key);
            }
            else
            {
                WriteText(member.Name);
            }

            Write(member.Schema, ValueOf(member, values, json, path), Join(path, member.Name));
        }
    }

    private void WriteUnion(IReadOnlyList<Schema.Case> cases, JsonElement json, string path)
    {
        Require(json, JsonValueKind.Object, "an object", path);
        var name = json.TryGetProperty(Keywords.Discriminator, out var type) ? type.ToString() : null;
        if (cases.FirstOrDefault(c => c.Name == name) is not { } derived)
        {
            var names = string.Join(" or ", cases.Where(static c => c.Name is not null).Select(static c => $"\"{c.Name}\""));
            throw source.Error(
                name is null ? json : type,
                Join(path, Keywords.Discriminator),
                name is null ? $"missing; it must be {names}" : $"expected {names}, got \"{Shorten(name)}\"");
        }

        Header(2, isMap: false);
        WriteAny(derived.Tag, path);
        WriteNotNull(derived.Schema.Resolved, json, path);
    }

    private void WriteDictionary(Schema? keys, Schema values, JsonElement json, string path)
    {
        Header(json.EnumerateObject().Count(), isMap: true);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var entry in json.EnumerateObject())
        {
            var place = $"{path}[\"{Shorten(entry.Name)}\"]";
            if (keys is not null)
            {
                // Two texts can be the same key, such as "1" and "01".
                var key = new ArrayBufferWriter<byte>();
                new PayloadWriter(key, source).WriteText(keys, entry.Name, entry.Value, place);
                payload.Write(seen.Add(Convert.ToBase64String(key.WrittenSpan)) ? key.WrittenSpan : throw source.Error(entry.Value, place, JsonRules.Twice));
            }
            else
            {
                WriteText(entry.Name);
            }

            WriteElement(values, entry.Value, place);
        }
    }

    private void WriteArray(Schema schema, JsonElement json, string path)
    {
        var length = json.GetArrayLength();
        if (schema.Places is { } places && places.Count != length)
        {
            throw source.Error(json, path, $"expected {places.Count} elements, got {length}");
        }

        Header(length, isMap: false);
        var index = 0;
        foreach (var item in json.EnumerateArray())
        {
            var place = $"{path}[{index}]";
            if (schema.Places is not null)
            {
                Write(schema.Places[index], item, place);
            }
            else
            {
                WriteElement(schema.Items ?? Schema.Any, item, place);
            }

            index++;
        }
    }

    /// <summary>Elements can be null whatever the schema says, because .NET doesn't know their annotations at run time.</summary>
    private void WriteElement(Schema schema, JsonElement json, string path)
    {
        if (json.ValueKind == JsonValueKind.Null && schema.Resolved.Type is not ("integer" or "number" or "boolean"))
        {
            WriteNull();
        }
        else
        {
            Write(schema, json, path);
        }
    }

    private void WriteScalar(Schema schema, JsonElement json, string path)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.String:
                WriteText(schema, json.GetString()!, json, path);
                break;
            case JsonValueKind.Number when schema.Type != "string" || schema.Names is not null:
            case JsonValueKind.True or JsonValueKind.False when schema.Type == "boolean":
                WriteText(schema, json.GetRawText(), json, path);
                break;
            default:
                throw Unexpected(path, Expected(schema), json);
        }
    }

    /// <summary>Writes a value whose JSON is a text or a number, or the name of a dictionary's entry.</summary>
    private void WriteText(Schema schema, string text, JsonElement at, string path)
    {
        if (schema.Names is { } names)
        {
            WriteInteger(names.TryParse(text, out var number) ? number : throw Unexpected(schema, text, at, path));
            return;
        }

        if (schema.Scalar is not { } scalar)
        {
            WriteText(text);
            return;
        }

        var plain = schema.Type == "integer" ? JsonNumbers.ToWhole(text) : text;
        var written = IsInRange(schema, plain) ? scalar.Write(payload, plain) : throw Unexpected(schema, text, at, path);
        if (!written.IsValid)
        {
            throw Unexpected(schema, text, at, path, written.Problem.Length == 0 && schema.Type == "number" ? "Write it like 1234.5" : written.Problem);
        }

        if (written.Warning is { } warning)
        {
            source.Warn(at, path, $"\"{Shorten(text)}\" {warning}");
        }
    }

    private static bool IsInRange(Schema schema, string text) =>
        schema.Minimum is null || schema.Maximum is null
        || (decimal.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= schema.Minimum && number <= schema.Maximum);

    private static string Expected(Schema schema) => schema switch
    {
        { Names: { } names } => names.Expected,
        { Minimum: { } least, Maximum: { } most } => $"a whole number from {least} to {most}",
        { Scalar: { } scalar } => scalar.Expected,
        { Type: "array" } => "an array",
        { Type: "string" } => "a text",
        _ => "an object",
    };

    private Dictionary<string, JsonElement> Match(JsonElement json, Members members, string path)
    {
        var values = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var given in json.EnumerateObject())
        {
            if (members.Find(given.Name) is { } member)
            {
                if (!values.TryAdd(member.Name, given.Value))
                {
                    throw source.Error(given.Value, Join(path, given.Name), JsonRules.Twice);
                }
            }
            else if (given.Name != Keywords.Discriminator)
            {
                throw source.Error(
                    given.Value, Join(path, given.Name), members.All.Count == 0 ? "there's no such name; nothing is expected" : $"there's no such name; there's {members}");
            }
        }

        return values;
    }

    private JsonElement ValueOf(Member member, Dictionary<string, JsonElement> values, JsonElement owner, string path) =>
        values.TryGetValue(member.Name, out var value) ? value
        : member.Schema.AllowsNull ? Null
        : throw source.Error(owner, Join(path, member.Name), $"missing; expected {Expected(member.Schema.Resolved)}");

    private static string Join(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private void Require(JsonElement json, JsonValueKind kind, string expected, string path)
    {
        if (json.ValueKind != kind)
        {
            throw Unexpected(path, expected, json);
        }
    }

    private JsonException Unexpected(string path, string expected, JsonElement json) =>
        source.Error(json, path, $"expected {expected}, got {Shorten(json.GetRawText().ReplaceLineEndings(" "))}");

    private JsonException Unexpected(Schema schema, string text, JsonElement at, string path, string reason = "") =>
        source.Error(at, path, $"expected {Expected(schema)}, got \"{Shorten(text)}\"{(reason.Length == 0 ? "" : $". {reason}")}");

    private static string Shorten(string text) => text.Length <= 40 ? text : $"{text[..40]}…";

    /// <summary>Writes JSON as MessagePack of the same form.</summary>
    private void WriteAny(Schema schema, JsonElement json, string path)
    {
        if (schema.Wire != Keywords.Json)
        {
            WriteAny(json, path);
            return;
        }

        var writer = new MessageWriter(payload);
        try
        {
            JsonFormat.Write(ref writer, json);
            writer.Flush();
        }
        catch (InvalidDataException e)
        {
            throw source.Error(json, path, e.Message);
        }
    }

    private void WriteAny(JsonElement json, string path)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                Header(json.EnumerateObject().Count(), isMap: true);
                foreach (var property in json.EnumerateObject())
                {
                    WriteText(property.Name);
                    WriteAny(property.Value, Join(path, property.Name));
                }

                break;
            case JsonValueKind.Array:
                Header(json.GetArrayLength(), isMap: false);
                foreach (var (index, item) in json.EnumerateArray().Index())
                {
                    WriteAny(item, $"{path}[{index}]");
                }

                break;
            case JsonValueKind.Number when json.TryGetInt64(out var number):
                WriteInteger(number);
                break;
            case JsonValueKind.Number when json.TryGetUInt64(out var number):
                WriteInteger(number);
                break;
            case JsonValueKind.Number:
                if (Scalar.Find("number")!.Write(payload, json.GetRawText()) is { IsValid: false } refused)
                {
                    throw source.Error(json, path, $"{Shorten(json.GetRawText())} doesn't fit into 64 bits. {refused.Problem}");
                }

                break;
            case JsonValueKind.True or JsonValueKind.False:
                Scalar.Find("boolean")!.Write(payload, json.GetRawText());
                break;
            case JsonValueKind.String:
                WriteText(json.GetString()!);
                break;
            default:
                WriteNull();
                break;
        }
    }

    private void Header(int count, bool isMap)
    {
        var writer = new MessagePackWriter(payload);
        if (isMap)
        {
            writer.WriteMapHeader(count);
        }
        else
        {
            writer.WriteArrayHeader(count);
        }

        writer.Flush();
    }

    private void WriteText(string text)
    {
        var writer = new MessagePackWriter(payload);
        writer.Write(text);
        writer.Flush();
    }

    private void WriteInteger(Int128 number)
    {
        var writer = new MessagePackWriter(payload);
        if (number < 0)
        {
            writer.Write((long)number);
        }
        else
        {
            writer.Write((ulong)number);
        }

        writer.Flush();
    }

    private void WriteNull()
    {
        var writer = new MessagePackWriter(payload);
        writer.WriteNil();
        writer.Flush();
    }
}
