using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class SlowStartTests(Versions versions)
{
    /// <summary>A failed call ends the caller's process, which fails the test.</summary>
    [Fact]
    public async Task Worker_ThatStartsSlowly_GetsTheReleasesCallsOnlyAfterwards()
    {
        var release = await versions.GetReleaseAsync();
        var folder = release.Released.CreateFolder();

        var facts = await Task.WhenAll(
            release.Released.RunAsync("slow-start-caller", folder), release.Upgraded.RunAsync("slow-start-worker", folder));

        Assert.Equal(["2 of 1 Open tea"], facts[0]["direct"]);
        Assert.Equal(["0"], facts[1]["early"]);
    }
}
