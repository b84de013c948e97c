using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class OptionalParametersTests(Versions versions)
{
    private const string Unchanged = "2 3 null a+b 8";

    /// <summary>A server of 0.2 refuses the two calls that leave an optional argument out.</summary>
    [Theory]
    [InlineData("0.2", "9")]
    [InlineData("0.3", "11")]
    [TierData(Tier.Nightly, "0.4", "11")]
    [InlineData("0.5", "11")]
    public async Task ReleasedServer_WithEitherContract_RunsEachCallOnce(string release, string runs)
    {
        var facts = await RunAsync(caller: versions.Rebuilt, server: versions[release].Released);
        Assert.Equal([Unchanged], facts[0]["same"]);
        Assert.Equal(["0 0 null a/b"], facts[0]["old server"]);
        Assert.Equal([runs], facts[1]["runs"]);
    }

    [Theory]
    [MemberData(nameof(Versions.Releases), MemberType = typeof(Versions))]
    public async Task ReleasedCaller_WithEitherContract_IsUnderstood(string release)
    {
        var facts = await RunAsync(caller: versions[release].Released, server: versions.Rebuilt);
        Assert.Equal([Unchanged], facts[0]["same"]);
        Assert.Equal(["1 a,b"], facts[0]["old caller"]);
    }

    private static Task<ILookup<string, string>[]> RunAsync(Installation caller, Installation server)
    {
        var folder = caller.CreateFolder();
        return Task.WhenAll(caller.RunAsync("optional-caller", folder), server.RunAsync("optional-server", folder));
    }
}
