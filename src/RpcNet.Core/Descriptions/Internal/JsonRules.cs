using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using RpcNet.JsonForms;

namespace RpcNet.Descriptions.Internal;

/// <summary>Refuses what JSON's grammar allows but has no single meaning, whatever the schema is (RFC 8259, sections 4 and 8).</summary>
internal static class JsonRules
{
    /// <exception cref="JsonException">An object has a name twice, or a text isn't Unicode.</exception>
    public static void Check(JsonSource source) => Check(source, source.Value, []);

    /// <param name="source">The whole JSON.</param>
    /// <param name="json">The value to check.</param>
    /// <param name="steps">The way to the value: names, and indexes where there's no name.</param>
    private static void Check(JsonSource source, JsonElement json, List<(string? Name, int Index)> steps)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object or JsonValueKind.Array when steps.Count >= JsonDialect.Tool.ReaderOptions.MaxDepth:
                throw Error(json, "nested too deeply");
            case JsonValueKind.Object:
                var names = new HashSet<string>(StringComparer.Ordinal);
                foreach (var property in json.EnumerateObject())
                {
                    steps.Add((Read(() => property.Name, property.Value), 0));
                    Check(source, names.Add(property.Name) ? property.Value : throw Error(property.Value, JsonDialect.Tool.Twice), steps);
                    steps.RemoveAt(steps.Count - 1);
                }

                break;
            case JsonValueKind.Array:
                var index = 0;
                foreach (var item in json.EnumerateArray())
                {
                    steps.Add((null, index++));
                    Check(source, item, steps);
                    steps.RemoveAt(steps.Count - 1);
                }

                break;
            case JsonValueKind.String when JsonMarshal.GetRawUtf8Value(json) is var raw && (raw.Contains((byte)'\\') || !Utf8.IsValid(raw)):
                Read(json.GetString, json);
                break;
        }

        string? Read(Func<string?> read, JsonElement at)
        {
            try
            {
                return read();
            }
            catch (InvalidOperationException)
            {
                throw Error(at, JsonDialect.Tool.NotUnicode);
            }
        }

        JsonException Error(JsonElement at, string message) => source.Error(
            at, string.Concat(steps.Select(static s => s.Name is null ? FormattableString.Invariant($"[{s.Index}]") : $".{s.Name}")).TrimStart('.'), message);
    }
}
