using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class TcpTests(Versions versions)
{
    private const string Tcp = "Transport:Engine=Tcp";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_BetweenTheReleaseAndTheWorkingTree_AreAnswered(bool releaseCalls)
    {
        var (caller, server) = await versions.GetPairAsync(releaseCalls);
        var folder = caller.CreateFolder();

        var facts = await Task.WhenAll(
            caller.RunAsync("optional-caller", folder, Tcp), server.RunAsync("optional-server", folder, Tcp));

        Assert.Equal(["2 3 null a+b 8"], facts[0]["same"]);
    }
}
