using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>Whatever a program could see of the release, it sees of the working tree.</summary>
public sealed class SurfaceTests(Versions versions)
{
    [Fact]
    public Task Assemblies_ComparedWithTheRelease_PassApiCompat() => Shell.RunAsync(new(
        "dotnet",
        [
            "msbuild", Path.Combine(versions.Current.Sources, "eng", "ApiCompat.proj"), "-restore", "-t:Compare", "-nologo", "-nodeReuse:false",
            $"-p:Released={versions.Released.Binaries}", $"-p:Current={versions.Current.Binaries}",
        ]));

    /// <summary>The example shows that the probe works: one that finds nothing in either version would pass.</summary>
    [Theory]
    [InlineData("declarations", "api", "users of RpcNet.Hosting.IRpcNetEndpoint must implement [get_LocalEndPoint]")]
    [InlineData("declarations", "option", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("declarations", "event", "3030 is Unauthorized at Warning")]
    [InlineData("help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("cluster", "route", "POST /rpcnet/actions")]
    [InlineData("cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    public async Task Facts_OfTheRelease_StillHold(string probe, string kind, string example)
    {
        var facts = await Task.WhenAll(versions.Released.GetFactsAsync(probe), versions.Current.GetFactsAsync(probe));
        var (released, current) = (facts[0][kind], facts[1][kind]);
        Assert.Contains(example, released);
        var lost = released.Except(current).Where(fact => !current.Any(now => AsksLess(now, fact))).ToList();
        Assert.True(
            lost.Count == 0,
            $"True of {Versions.Release}, but no longer:\n  {string.Join("\n  ", lost)}\nNew:\n  {string.Join("\n  ", current.Except(released).Take(10))}");
    }

    [Fact]
    public async Task Contracts_CompiledWithTheRelease_RunOnTheCurrentLibraries() => Assert.Equal(
        ["2 of 7 Sent tea", "sum 10", "#2 #3", "fault Internal", "fault Unimplemented"],
        (await versions.Current.GetFactsAsync("cluster"))["call"]);

    [Theory]
    [InlineData("users of I must implement [A]", true)]
    [InlineData("users of I must implement []", true)]
    [InlineData("users of I must implement [A, C]", false)]
    [InlineData("users of J must implement [A]", false)]
    public void Obligation_MayOnlyShrink(string now, bool holds) => Assert.Equal(holds, AsksLess(now, "users of I must implement [A, B]"));

    /// <summary>A member that gets a default breaks nobody.</summary>
    private static bool AsksLess(string now, string released) =>
        released.StartsWith("users of ", StringComparison.Ordinal)
        && (now.TrimEnd(']').Split(" ["), released.TrimEnd(']').Split(" [")) is ([var type, var members], [var releasedType, var releasedMembers])
        && type == releasedType
        && !members.Split(", ", StringSplitOptions.RemoveEmptyEntries).Except(releasedMembers.Split(", ")).Any();
}
