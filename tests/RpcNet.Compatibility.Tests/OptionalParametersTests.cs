using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class OptionalParametersTests(Versions versions)
{
    /// <summary>The "old" server and caller have the contract without the optional parameters.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_WithEitherContract_AreUnderstoodAndRunOnce(bool releaseCalls)
    {
        var (caller, server) = await versions.GetPairAsync(releaseCalls);
        var folder = caller.CreateFolder();

        var facts = await Task.WhenAll(caller.RunAsync("optional-caller", folder), server.RunAsync("optional-server", folder));

        Assert.Equal(["2 3 null a+b 8"], facts[0]["same"]);
        Assert.Equal(["0 0 null a/b"], facts[0]["old server"]);
        Assert.Equal(["1 a,b"], facts[0]["old caller"]);
        Assert.Equal(["11"], facts[1]["runs"]);
    }
}
