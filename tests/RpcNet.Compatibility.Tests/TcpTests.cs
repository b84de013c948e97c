using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class TcpTests(Versions versions)
{
    private const string Tcp = "Transport:Engine=Tcp";

    [Theory]
    [InlineData("0.2", true)]
    [InlineData("0.2", false)]
    [InlineData("0.3", true)]
    [InlineData("0.3", false)]
    [TierData(Tier.Nightly, "0.4", true)]
    [TierData(Tier.Nightly, "0.4", false)]
    [InlineData("0.5", true)]
    [InlineData("0.5", false)]
    public async Task Calls_BetweenAReleaseAndTheWorkingTree_AreAnswered(string release, bool releaseCalls)
    {
        var caller = releaseCalls ? versions[release].Released : versions.Rebuilt;
        var server = releaseCalls ? versions.Rebuilt : versions[release].Released;
        var folder = caller.CreateFolder();

        var facts = await Task.WhenAll(
            caller.RunAsync("optional-caller", folder, Tcp), server.RunAsync("optional-server", folder, Tcp));

        Assert.Equal(["2 3 null a+b 8"], facts[0]["same"]);
    }
}
