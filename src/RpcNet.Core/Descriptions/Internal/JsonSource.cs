using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using RpcNet.Framing;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>JSON that a person wrote, and where it's from. The tool and the dashboard read all JSON with it, and its errors name the line.</summary>
internal sealed class JsonSource
{
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    private readonly Func<int, string>? _nameLine;
    private readonly int _firstLine;

    /// <summary>Takes a value that has no text of its own. An undefined one stands for no arguments.</summary>
    public JsonSource(JsonElement value) => Value = value;

    private JsonSource(JsonElement value, Func<int, string>? nameLine, int firstLine) => (Value, _nameLine, _firstLine) = (value, nameLine, firstLine);

    public JsonElement Value { get; }

    /// <summary>The values that were converted but may not be what was meant, each with its place.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    private ReadOnlySpan<byte> Text => Value.ValueKind == JsonValueKind.Undefined ? [] : JsonMarshal.GetRawUtf8Value(Value);

    /// <summary>Reads what was typed on a command line or into a form. Errors name a line only if there are several.</summary>
    /// <exception cref="JsonException">The text isn't JSON.</exception>
    public static JsonSource ParseTyped(string text, string name) =>
        text.AsSpan().Trim().ContainsAny('\r', '\n') ? ParseFile(text, name) : Parse(text, name, nameLine: null);

    /// <summary>Reads the text of a file.</summary>
    /// <exception cref="JsonException">The text isn't JSON.</exception>
    public static JsonSource ParseFile(string text, string name) => Parse(text, name, line => FormattableString.Invariant($"{name}, line {line}"));

    /// <summary>Reads one line of a stream; null if it's empty.</summary>
    /// <exception cref="JsonException">The line isn't JSON.</exception>
    public static JsonSource? ParseLine(string text, int number)
    {
        var name = FormattableString.Invariant($"Line {number} of the input");
        return string.IsNullOrWhiteSpace(Clean(text)) ? null : Parse(text, name, _ => name);
    }

    /// <summary>Converts the JSON to a payload.</summary>
    /// <param name="read">Converts its value.</param>
    /// <param name="name">The beginning of paths; null for none.</param>
    /// <param name="fallback">The JSON if the value is undefined.</param>
    /// <exception cref="JsonException">The JSON doesn't match.</exception>
    public byte[] Convert(PayloadWriter.Reader read, string? name, ReadOnlySpan<byte> fallback)
    {
        using var buffer = new PooledBufferWriter();
        var payload = new PayloadWriter((Text.IsEmpty ? fallback : Text).ToArray(), JsonDialect.Tool, buffer);
        try
        {
            payload.Convert(read, name);
        }
        catch (Exception e) when (e is JsonInputException or Messages.ExpansionException)
        {
            throw e is JsonInputException mistake ? Error(mistake.Position, mistake.Path, e.Message) : Error(0, "", e.Message);
        }

        Warnings = [.. payload.Warnings.Select(doubt => Error(doubt.Position, doubt.Path, doubt.Message).Message)];
        return buffer.WrittenSpan.ToArray();
    }

    private static JsonSource Parse(string text, string name, Func<int, string>? nameLine)
    {
        text = Clean(text);
        if (string.IsNullOrWhiteSpace(text))
        {
            throw new JsonException($"{name} is empty. For no arguments, write {{}}");
        }

        var bytes = Encoding.UTF8.GetBytes(text);
        try
        {
            var value = JsonElement.Parse(bytes, Lenient);
            var reader = new Utf8JsonReader(bytes, new JsonReaderOptions { CommentHandling = JsonCommentHandling.Skip });
            reader.Read();
            return new JsonSource(value, nameLine, 1 + bytes.AsSpan(0, (int)reader.TokenStartIndex).Count((byte)'\n'));
        }
        catch (JsonException e)
        {
            var place = nameLine?.Invoke(1 + (int)(e.LineNumber ?? 0)) ?? name;
            var reason = e.Message.Split(" LineNumber:")[0].TrimEnd('.');
            throw new JsonException($"{place}{(place == name ? "" : ",")} isn't valid JSON: {reason}. Names and texts need double quotes, and numbers a decimal point", e);
        }
    }

    /// <summary>Removes a byte order mark, the Ctrl+Z of DOS, and the single quotes that cmd.exe passes on. JSON has none of them outside of a text.</summary>
    private static string Clean(string text)
    {
        text = text.TrimStart('\uFEFF').TrimEnd('\u001A').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        return text.Trim() is ['\'', .. var quoted, '\''] && quoted.TrimStart() is ['{' or '[' or '"', ..] ? quoted : text;
    }

    /// <summary>Creates the error for a value of this JSON.</summary>
    /// <param name="position">The number of bytes before the value.</param>
    /// <param name="path">Its place, such as "order.Lines[2]"; empty for the whole.</param>
    /// <param name="message">What's wrong, without a final period.</param>
    public JsonException Error(long position, string path, string message)
    {
        var line = _nameLine is null ? "" : $"{_nameLine(_firstLine + Text[..(int)position].Count((byte)'\n'))}: ";
        return new(line + (path.Length == 0 ? message : $"{path}: {message}"), path, lineNumber: null, bytePositionInLine: null);
    }
}
