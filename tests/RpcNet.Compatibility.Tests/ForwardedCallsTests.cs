using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class ForwardedCallsTests(Versions versions)
{
    /// <summary>It would take the outside caller for the gateway.</summary>
    [Fact]
    public async Task ServerOf02_GetsNoForwardedCall()
    {
        var folder = versions.Rebuilt.CreateFolder();

        var facts = await Task.WhenAll(
            versions.Rebuilt.RunAsync("forwarding-caller", folder), versions["0.2"].Released.RunAsync("optional-server", folder));

        Assert.EndsWith("Update its RpcNet to 0.3 or later.", Assert.Single(facts[0]["unary"]));
        Assert.EndsWith("Update its RpcNet to 0.3 or later.", Assert.Single(facts[0]["stream"]));
        Assert.Equal(["a/b"], facts[0]["own"]);
        Assert.Equal(["1"], facts[1]["runs"]);
    }

    [Theory]
    [InlineData("0.3", true)]
    [InlineData("0.3", false)]
    [TierData(Tier.Nightly, "0.4", true)]
    [TierData(Tier.Nightly, "0.4", false)]
    [InlineData("0.5", true)]
    [InlineData("0.5", false)]
    public async Task ForwardedCalls_BetweenAReleaseAndTheWorkingTree_AreAnswered(string version, bool releaseForwards)
    {
        var gateway = releaseForwards ? versions[version].Released : versions.Rebuilt;
        var server = releaseForwards ? versions.Rebuilt : versions[version].Released;
        var folder = gateway.CreateFolder();

        var facts = await Task.WhenAll(gateway.RunAsync("forwarding-caller", folder), server.RunAsync("optional-server", folder));

        Assert.Equal(["a/b"], facts[0]["unary"]);
        Assert.Equal(["8"], facts[0]["stream"]);

        // A server of 0.3 would give a call for a user the member's rights. A gateway of 0.3 makes no such calls.
        Assert.Equal(
            releaseForwards && version == "0.3" ? 0 : 2,
            facts[0]["user"].Concat(facts[0]["users"]).Count(static f => f.Contains("AcceptForwardedUsers()", StringComparison.Ordinal)));
    }
}
