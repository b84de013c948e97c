using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class SlowStartTests(Versions versions)
{
    /// <summary>A failed call ends the caller's process, which fails the test.</summary>
    [Theory]
    [MemberData(nameof(Versions.Releases), MemberType = typeof(Versions))]
    public async Task Worker_ThatStartsSlowly_GetsTheReleasesCallsOnlyAfterwards(string release)
    {
        var folder = versions[release].Released.CreateFolder();

        var facts = await Task.WhenAll(
            versions[release].Released.RunAsync("slow-start-caller", folder), versions[release].Upgraded.RunAsync("slow-start-worker", folder));

        Assert.Equal(["2 of 1 Open tea"], facts[0]["direct"]);
        Assert.Equal(["0"], facts[1]["early"]);
    }
}
