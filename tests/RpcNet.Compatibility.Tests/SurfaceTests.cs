using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>What the manual lets programs and scripts see of the release, they see of the working tree.</summary>
public sealed class SurfaceTests(Versions versions)
{
    /// <summary>The example shows that the probe works: one that finds nothing in either version would pass.</summary>
    [Theory]
    [InlineData("declarations", "variable", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("declarations", "event", "2021 is MemberRefused at Warning")]
    [InlineData("help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("tool", "json", "events --json $.kind = \"99\"")]
    [InlineData("tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("cluster", "route", "POST /rpcnet/actions")]
    [InlineData("cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    public async Task Facts_OfTheRelease_StillHold(string probe, string kind, string example)
    {
        var (released, current) = await GetFactsAsync(probe, kind);

        Assert.Contains(example, released);
        var lost = released.Except(current).WithoutAnnounced();
        Assert.True(
            lost.Count == 0,
            $"True of {Release.Name}, but no longer:\n  {string.Join("\n  ", lost)}\nNew:\n  {string.Join("\n  ", current.Except(released).Take(10))}");
    }

    /// <summary>An option that the manual doesn't show may go, so only a different value counts.</summary>
    [Fact]
    public async Task Options_ThatStillExist_KeepTheirDefaults()
    {
        var (released, current) = await GetFactsAsync("declarations", "default");

        Assert.Contains("RpcNet.Hosting.ClusterSingletonOptions.LeaseDuration = 00:00:10", current);
        var options = current.Select(GetOption).ToHashSet();
        var changed = released.Except(current).Where(fact => options.Contains(GetOption(fact))).WithoutAnnounced();
        Assert.True(changed.Count == 0, $"True of {Release.Name}, but no longer:\n  {string.Join("\n  ", changed)}");

        static string GetOption(string fact) => fact.Split(" = ")[0];
    }

    [Fact]
    public async Task Contracts_CompiledWithTheRelease_RunOnTheCurrentLibraries()
    {
        var release = await versions.GetReleaseAsync();

        var facts = await release.Upgraded.GetFactsAsync("cluster");

        Assert.Equal(["2 of 7 Sent tea", "sum 10", "#2 #3", "8 s", "fault Internal", "fault Unimplemented"], facts["call"]);
    }

    private async Task<(IEnumerable<string> Released, IEnumerable<string> Current)> GetFactsAsync(string probe, string kind)
    {
        var release = await versions.GetReleaseAsync();
        var facts = await Task.WhenAll(release.Released.GetFactsAsync(probe), release.Upgraded.GetFactsAsync(probe));
        return (facts[0][kind], facts[1][kind]);
    }
}
