using System.Text.Json;

namespace RpcNet.Compatibility.App.Support;

/// <summary>Prints facts. Each says as little as possible, so that an addition to the product leaves it true.</summary>
internal static class Facts
{
    // Not Console.Out, which is replaced while the tool runs.
    private static readonly TextWriter Output = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });

    public static void Add(string kind, string text) => Output.WriteLine($"{kind}: {text.ReplaceLineEndings(" ")}");

    /// <summary>Adds each field of each line of JSON: with its value if <paramref name="isFixed"/> accepts its path, otherwise with its type.</summary>
    public static void AddJson(string command, string lines, Func<string, bool> isFixed)
    {
        foreach (var line in lines.Trim().Split('\n'))
        {
            try
            {
                Visit("$", JsonElement.Parse(line));
            }
            catch (JsonException)
            {
                throw new InvalidDataException($"'rpcnet {command}' printed '{line}' instead of JSON.");
            }
        }

        void Visit(string path, JsonElement value)
        {
            Add("json", $"{command} has {path}");
            switch (value.ValueKind)
            {
                case JsonValueKind.Object:
                    value.EnumerateObject().ToList().ForEach(field => Visit($"{path}.{field.Name}", field.Value));
                    break;
                case JsonValueKind.Array:
                    value.EnumerateArray().ToList().ForEach(item => Visit($"{path}[]", item));
                    break;
                case not JsonValueKind.Null:
                    Add("json", $"{command} {path} = {(isFixed(path) ? value.GetRawText() : value.ValueKind)}");
                    break;
            }
        }
    }
}
