using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class ForwardedCallsTests(Versions versions)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ForwardedCalls_BetweenTheReleaseAndTheWorkingTree_AreAnswered(bool releaseForwards)
    {
        var (gateway, server) = await versions.GetPairAsync(releaseForwards);
        var folder = gateway.CreateFolder();

        var facts = await Task.WhenAll(gateway.RunAsync("forwarding-caller", folder), server.RunAsync("optional-server", folder));

        Assert.Equal(["a/b"], facts[0]["unary"]);
        Assert.Equal(["8"], facts[0]["stream"]);
        Assert.Contains("AcceptForwardedUsers()", Assert.Single(facts[0]["user"]));
        Assert.Contains("AcceptForwardedUsers()", Assert.Single(facts[0]["users"]));
    }
}
