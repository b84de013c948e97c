using System.Text.Json.Nodes;
using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>The schema accepts all that the release's did, with the same defaults. RpcNet.Hosting.Tests keeps it equal to the options.</summary>
public sealed class SettingsSchemaTests(Versions versions)
{
    [Fact]
    public async Task Settings_OfTheRelease_AreAcceptedAndKeepTheirDefaults()
    {
        var release = await versions.GetReleaseAsync();
        var breaks = FindBreaks("", Read(release.Released), Read(release.Upgraded)).WithoutAnnounced();
        Assert.True(breaks.Count == 0, string.Join('\n', breaks));

        static JsonObject Read(Installation version) => Parse(File.ReadAllText(Path.Combine(version.Sources, "appsettings.schema.json")));
    }

    [Theory]
    [InlineData("{'properties':{'A':{},'B':{}}}", "{'properties':{'A':{}}}")]
    [InlineData("{'type':['string','integer']}", "{'type':'string'}")]
    [InlineData("{'items':{'enum':['A','B']}}", "{'items':{'enum':['A']}}")]
    [InlineData("{'additionalProperties':{'maximum':2}}", "{'additionalProperties':{'maximum':1}}")]
    [InlineData("{'additionalProperties':{}}", "{'additionalProperties':false}")]
    [InlineData("{'minimum':1}", "{'minimum':2}")]
    [InlineData("{}", "{'pattern':'a'}")]
    [InlineData("{'pattern':'^a$|^b$'}", "{'pattern':'^a$'}")]
    [InlineData("{'type':['integer','string'],'pattern':'a'}", "{'type':'integer'}")]
    [InlineData("{}", "{'required':['A']}")]
    [InlineData("{'default':1}", "{}")]
    public void Schema_Changed_BreaksOnlyWhenNarrowed(string wide, string narrow)
    {
        var (before, after) = (Parse(wide.Replace('\'', '"')), Parse(narrow.Replace('\'', '"')));
        Assert.Single(FindBreaks("", before, after));
        Assert.Empty(FindBreaks("", after, before));
    }

    private static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();

    private static IEnumerable<string> FindBreaks(string path, JsonObject released, JsonNode? now)
    {
        if (now is not JsonObject current)
        {
            return [$"{path} is gone"];
        }

        return released.Concat(current).Select(static pair => pair.Key).Distinct().SelectMany(keyword => (keyword, released[keyword]) switch
        {
            ("properties", JsonObject keys) =>
                keys.SelectMany(key => FindBreaks($"{path}:{key.Key}".TrimStart(':'), key.Value!.AsObject(), current[keyword]?[key.Key])),
            ("items" or "additionalProperties", JsonObject element) => FindBreaks($"{path}:*", element, current[keyword]),

            // A pattern applies only to strings, and items only to arrays.
            ("pattern", null) when released["type"] is { } type && !GetValues(type).Contains("string") => [],
            ("items", null) when released["type"] is { } type && !GetValues(type).Contains("array") => [],
            (_, var before) => IsKept(keyword, before, current[keyword])
                ? []
                : [$"{path}: {keyword} was {before?.ToJsonString() ?? "absent"} and is {current[keyword]?.ToJsonString() ?? "absent"}"],
        });
    }

    private static bool IsKept(string keyword, JsonNode? before, JsonNode? after) => keyword switch
    {
        "title" or "description" or "deprecated" or "properties" => true,
        "default" => before is null || JsonNode.DeepEquals(before, after),
        _ when after is null => true,
        _ when before is null => false,
        "additionalProperties" when !(bool)before => true,
        "type" or "enum" => !GetValues(before).Except(GetValues(after)).Any(),
        "pattern" => $"{after}|".StartsWith($"{before}|", StringComparison.Ordinal),
        "minimum" => (double)after <= (double)before,
        "maximum" => (double)after >= (double)before,
        _ => JsonNode.DeepEquals(before, after),
    };

    private static IEnumerable<string> GetValues(JsonNode node) => node is JsonArray several ? several.Select(static value => $"{value}") : [$"{node}"];
}
