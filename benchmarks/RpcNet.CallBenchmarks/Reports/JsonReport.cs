using System.Text.Json;

namespace RpcNet.CallBenchmarks.Reports;

/// <summary>The results as a JSON array of rows.</summary>
internal static class JsonReport
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    public static void Write<TRow>(string file, IReadOnlyList<TRow> rows) => File.WriteAllText(file, JsonSerializer.Serialize(rows, Options));
}
