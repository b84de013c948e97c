using System.Buffers;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Nerdbank.MessagePack;
using RpcNet.Framing;

namespace RpcNet.AspNetCore.Json;

/// <summary>The arguments of a method as an object with their names. Immutable.</summary>
internal sealed class ArgumentsForm(JsonMember[] parameters)
{
    private static readonly JsonReaderOptions Options = new() { MaxDepth = Messages.MessagePath.MaxDepth };

    private readonly MemberIndex _index = new(parameters);

    public JsonMember[] Parameters => parameters;

    /// <summary>Converts the arguments, and returns the part of the buffer that is the request. No JSON at all is an empty object.</summary>
    /// <exception cref="JsonInputException">The JSON is malformed, or isn't what the method takes.</exception>
    public ReadOnlyMemory<byte> Read(ReadOnlySpan<byte> body, PooledBufferWriter payload)
    {
        body = body.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        Span<Range> values = stackalloc Range[parameters.Length];
        try
        {
            ReadObject(body.IsEmpty ? "{}"u8 : body, values, payload);
        }
        catch (JsonException e)
        {
            throw Malformed(e);
        }

        if (parameters.Length <= 1)
        {
            return payload.WrittenMemory;
        }

        // The JSON can have any order. The buffer grows before its own bytes are copied.
        var start = payload.Count;
        MessagePackPrimitives.TryWriteArrayHeader(payload.GetSpan(start + 5), (uint)parameters.Length, out var length);
        payload.Advance(length);
        foreach (var value in values)
        {
            payload.Write(payload.WrittenSpan[value]);
        }

        return payload.WrittenMemory[start..];
    }

    /// <summary>Writes a query as the arguments' object. A list repeats its name, and an object is JSON.</summary>
    /// <exception cref="JsonInputException">A value is malformed.</exception>
    public void WriteQuery(IQueryCollection query, IBufferWriter<byte> body)
    {
        using var json = new Utf8JsonWriter(body, JsonForm.WriterOptions);
        json.WriteStartObject();
        foreach (var parameter in parameters.Where(p => query.ContainsKey(p.Name)))
        {
            var form = parameter.Form!.NotNull;
            if (IsRepeated(form))
            {
                json.WriteStartArray(parameter.Name);
                query[parameter.Name].ToList().ForEach(value => WriteValue(form.Element!, value!));
                json.WriteEndArray();
                continue;
            }

            foreach (var value in query[parameter.Name])
            {
                try
                {
                    json.WritePropertyName(parameter.Name);
                    WriteValue(form, value!);
                }
                catch (Exception e) when (e is JsonException or ArgumentException)
                {
                    var error = Malformed(e);
                    error.AddStep(parameter.Name);
                    throw error;
                }
            }
        }

        json.WriteEndObject();

        void WriteValue(JsonForm form, string value)
        {
            if (form.NotNull == ScalarForms.Find(typeof(bool)) && bool.TryParse(value, out var flag))
            {
                json.WriteBooleanValue(flag);
            }
            else if (form.IsText)
            {
                json.WriteStringValue(value);
            }
            else
            {
                json.WriteRawValue(value);
            }
        }
    }

    /// <summary>Whether a query has a value by repeating its name.</summary>
    public static bool IsRepeated(JsonForm form) => form.NotNull is ListForm { Element.IsText: true };

    /// <summary>Returns a path of C# names, such as "order.Lines[2].Quantity", with the names of the JSON.</summary>
    public string Translate(string path)
    {
        var (result, form) = (new StringBuilder(), (JsonForm?)null);
        for (var rest = path.AsSpan(); !rest.IsEmpty;)
        {
            var length = rest[0] == '[' ? rest.IndexOf(']') + 1 : rest[0] == '.' ? 1 : rest.IndexOfAny('.', '[');
            var step = rest[..(length > 0 ? length : rest.Length)].ToString();
            rest = rest[step.Length..];
            if (step[0] is '[' or '.')
            {
                form = step[0] == '[' ? form?.NotNull.Element : form;
                result.Append(step);
                continue;
            }

            var member = result.Length == 0 ? Array.Find(parameters, p => p.CodeName == step) : form?.NotNull.FindMember(step);
            form = member?.Form;
            result.Append(member?.Name ?? FormBuilder.ToJsonName(step));
        }

        return result.ToString();
    }

    private static JsonInputException Malformed(Exception e) => new($"The JSON can't be read: {e.Message}");

    private void ReadObject(ReadOnlySpan<byte> body, Span<Range> values, PooledBufferWriter payload)
    {
        var json = new Utf8JsonReader(body, Options);
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
        {
            throw JsonInputException.Unexpected(json, "an object with the arguments");
        }

        string? unknown = null;
        for (var next = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName;)
        {
            var index = _index.IsAt(json, next) ? next : _index.Find(JsonForm.GetText(json));
            unknown ??= index < 0 ? JsonInputException.Shorten(json.ValueSpan) : null;
            json.Read();
            if (index < 0)
            {
                json.Skip();
                continue;
            }

            try
            {
                var start = values[index].Equals(default) ? payload.Count : throw JsonInputException.Twice();
                parameters[index].Form!.Read(ref json, payload);
                (values[index], next) = (start..payload.Count, index + 1);
            }
            catch (JsonInputException e) when (e.AddStep(parameters[index].Name))
            {
                throw;
            }
        }

        // It throws if anything follows the object.
        json.Read();
        if (unknown is not null && payload.Count == 0 && parameters.Length > 0)
        {
            // The usual mistake is to send the only argument without its name.
            throw new JsonInputException($"The method has no parameter \"{unknown}\". Send an object with {string.Join(", ", parameters.Select(static p => $"\"{p.Name}\""))}.");
        }

        for (var i = 0; i < values.Length; i++)
        {
            if (values[i].Equals(default))
            {
                var start = payload.Count;
                payload.Write(parameters[i].Substitute ?? throw JsonInputException.Missing(parameters[i].Name));
                values[i] = start..payload.Count;
            }
        }
    }
}
