using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class ForwardedCallsTests(Versions versions)
{
    /// <summary>It would take the outside caller for the gateway.</summary>
    [Fact]
    public async Task ReleasedServer_GetsNoForwardedCall()
    {
        var folder = versions.Rebuilt.CreateFolder();

        var facts = await Task.WhenAll(versions.Rebuilt.RunAsync("forwarding-caller", folder), versions.Released.RunAsync("optional-server", folder));

        Assert.EndsWith("Update its RpcNet to 0.3 or later.", Assert.Single(facts[0]["unary"]));
        Assert.EndsWith("Update its RpcNet to 0.3 or later.", Assert.Single(facts[0]["stream"]));
        Assert.Equal(["a/b"], facts[0]["own"]);
        Assert.Equal(["1"], facts[1]["runs"]);
    }
}
