using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class OptionalParametersTests(Versions versions)
{
    private const string Unchanged = "2 3 null a+b 8";

    [Fact]
    public async Task ReleasedServer_WithEitherContract_RunsEachCallOnce()
    {
        var facts = await RunAsync(caller: versions.Rebuilt, server: versions.Released);
        Assert.Equal([Unchanged], facts[0]["same"]);
        Assert.Equal(["0 0 null a/b"], facts[0]["old server"]);
        Assert.Equal(["9"], facts[1]["runs"]);
    }

    [Fact]
    public async Task ReleasedCaller_WithEitherContract_IsUnderstood()
    {
        var facts = await RunAsync(caller: versions.Released, server: versions.Rebuilt);
        Assert.Equal([Unchanged], facts[0]["same"]);
        Assert.Equal(["1 a,b"], facts[0]["old caller"]);
    }

    private static Task<ILookup<string, string>[]> RunAsync(Installation caller, Installation server)
    {
        var folder = caller.CreateFolder();
        return Task.WhenAll(caller.RunAsync("optional-caller", folder), server.RunAsync("optional-server", folder));
    }
}
