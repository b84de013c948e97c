using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>A script or page that calls a contract of the release over HTTP gets the same answers from the working tree.</summary>
public sealed class HttpTests(Versions versions)
{
    /// <summary>The example shows that the probe works. The JSON also depends on generated code, so both builds count.</summary>
    [Theory]
    [InlineData("http", "Store/Reserve (declared error) is 409 application/problem+json")]
    [InlineData("http", "Store/Count (late error) has the events message error")]
    [InlineData("json", "Store/Copy (all values) $.wide = \"9007199254740993\"")]
    [InlineData("json", "OpenAPI paths has $./shop.v1.Store/Reserve.post.responses.409")]
    public async Task Facts_OfTheRelease_StillHold(string kind, string example)
    {
        var release = await versions.GetReleaseAsync();
        Installation[] installations = [release.Released, release.Upgraded, versions.Rebuilt];

        var facts = await Task.WhenAll(installations.Select(static installation => installation.GetFactsAsync("http")));

        Assert.Contains(example, facts[0][kind]);
        foreach (var current in facts[1..])
        {
            var lost = facts[0][kind].Except(current[kind]).ToList();
            var added = current[kind].Except(facts[0][kind]).Take(10);
            Assert.True(
                lost.Count == 0,
                $"True of {Release.Name}, but no longer:\n  {string.Join("\n  ", lost)}\nNew:\n  {string.Join("\n  ", added)}");
        }
    }
}
