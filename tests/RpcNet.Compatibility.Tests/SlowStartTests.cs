using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class SlowStartTests(Versions versions)
{
    /// <summary>A failed call ends the caller's process, which fails the test.</summary>
    [Fact]
    public async Task Worker_ThatStartsSlowly_GetsTheReleasesCallsOnlyAfterwards()
    {
        var folder = versions.Released.CreateFolder();

        var facts = await Task.WhenAll(versions.Released.RunAsync("slow-start-caller", folder), versions.Current.RunAsync("slow-start-worker", folder));

        Assert.Equal(["2 of 1 Open tea"], facts[0]["direct"]);
        Assert.Equal(["0"], facts[1]["early"]);
    }
}
