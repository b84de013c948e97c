using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>The frame LIMITS, offers of slots, and the trailer of a private answer.</summary>
public sealed class JobsTests(Versions versions)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Jobs_OfAMethodThatGetsALimit_WaitAtTheirCallerAndRunInTurn(bool releaseCalls)
    {
        var release = await versions.GetReleaseAsync();
        var caller = releaseCalls ? release.Released : versions.Rebuilt;
        var server = releaseCalls ? release.Upgraded : release.Released;
        var folder = caller.CreateFolder();

        var facts = await Task.WhenAll(caller.RunAsync("jobs-caller", folder), server.RunAsync("jobs-server", folder));

        Assert.Equal(["1"], facts[0]["private"]);
        Assert.Equal(["1 2 3 100000 100001"], facts[0]["answers"]);
        Assert.Equal(["True"], facts[0]["waited at the caller"]);
        Assert.Equal(Assert.Single(facts[0]["calls"]), Assert.Single(facts[1]["runs"]));
    }
}
