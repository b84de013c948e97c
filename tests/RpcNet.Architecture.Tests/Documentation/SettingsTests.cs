using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Documentation;

/// <summary>Every setting that pages, samples, templates, messages and comments name is in appsettings.schema.json.</summary>
public sealed partial class SettingsTests
{
    private static readonly JsonNode Schema =
        JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "appsettings.schema.json")))!["properties"]!["RpcNet"]!;

    [Fact]
    public void Keys_Exist()
    {
        var unknown = new List<string>();
        var count = 0;

        foreach (var file in Files())
        {
            var text = File.ReadAllText(file).Replace("&lt;", "<", StringComparison.Ordinal).Replace("&gt;", ">", StringComparison.Ordinal);
            var keys = Key().Matches(text).Concat(Variable().Matches(text)).Select(static m => m.Groups["key"].Value.Replace("__", ":", StringComparison.Ordinal));
            if (file.EndsWith(".md", StringComparison.Ordinal))
            {
                // Pages leave out "RpcNet:" where a table or a list has many keys, and those about certificates also "Certificates:".
                keys = keys.Concat(ShortKey().Matches(text).Select(static m => m.Groups["key"].Value))
                    .Concat(JsonBlock().Matches(text).SelectMany(static m => KeysOf(m.Groups["json"].Value)));
            }

            foreach (var key in keys)
            {
                count++;
                if (!Exists(key) && !Exists($"Certificates:{key}"))
                {
                    unknown.Add($"{Path.GetRelativePath(Repository.Root, file)}: {key}");
                }
            }
        }

        Assert.True(count > 100, $"Only {count} keys were found.");
        Assert.Empty(unknown.Distinct());
    }

    [Theory]
    [InlineData("Listen:Address", true)]
    [InlineData("Clients:IOrders:TargetHost", true)]
    [InlineData("Clients:<name>:TargetHost", true)]
    [InlineData("Cluster:Seeds:0", true)]
    [InlineData("Cluster:Tags:zone", true)]
    [InlineData("Listen:Adress", false)]
    [InlineData("Clients:IOrders:Adress", false)]
    [InlineData("Listen:Address:Port", false)]
    public void Key_IsJudged(string key, bool exists) => Assert.Equal(exists, Exists(key));

    private static bool Exists(string key)
    {
        var node = Schema;
        foreach (var part in key.Split(':'))
        {
            var next = node["properties"]?.AsObject().FirstOrDefault(p => p.Key.Equals(part, StringComparison.OrdinalIgnoreCase)).Value
                ?? (node["additionalProperties"] as JsonObject)
                ?? (int.TryParse(part, out _) ? node["items"] : null);
            if (next is null)
            {
                return false;
            }

            node = next;
        }

        return true;
    }

    private static IEnumerable<string> KeysOf(string json) =>
        JsonNode.Parse(json) is JsonObject root && root["RpcNet"] is JsonObject settings ? Leaves(settings, "") : [];

    private static IEnumerable<string> Leaves(JsonObject section, string path) => section.SelectMany(p =>
        p.Value is JsonObject inner ? Leaves(inner, $"{path}{p.Key}:") : [$"{path}{p.Key}"]);

    /// <summary>
    /// The changelog and the decisions also name settings that are gone. The configuration page is generated, and the inspector's comments name
    /// settings that don't exist.
    /// </summary>
    private static IEnumerable<string> Files()
    {
        string[] folders = ["docs", "design", "samples", "templates", "src"];
        return folders
            .SelectMany(static folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*", SearchOption.AllDirectories))
            .Where(static file => Path.GetExtension(file) is ".md" or ".cs" or ".sh"
                && !file.Split(Path.DirectorySeparatorChar).Intersect(["obj", "bin", "decisions", "configuration.md", "KeyHints.cs"]).Any())
            .Append(Path.Combine(Repository.Root, "README.md"));
    }

    // "RpcNet:Clients:<name>:TargetHost"; what stands in braces is filled in at run time.
    [GeneratedRegex(@"\bRpcNet:(?<key>[A-Z]\w*(?::(?:\w+|<\w+>))*)(?!:?\{)")]
    private static partial Regex Key();

    [GeneratedRegex(@"\bRpcNet__(?<key>[A-Z][A-Za-z0-9]*(?:__[A-Za-z0-9]+)*)")]
    private static partial Regex Variable();

    [GeneratedRegex(@"`(?<key>(?:Listen|Transport|Server|Servers|Compression|Cluster|Certificates|Clients):[A-Z<][\w:<>]*)`")]
    private static partial Regex ShortKey();

    [GeneratedRegex(@"```json\n(?<json>.*?)```", RegexOptions.Singleline)]
    private static partial Regex JsonBlock();
}
