using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

/// <summary>Whatever a program could see of a release, it sees of the working tree.</summary>
public sealed class SurfaceTests(Versions versions)
{
    /// <summary>The example shows that the probe works: one that finds nothing in either version would pass.</summary>
    [Theory]
    [InlineData("0.2", "declarations", "api", "users of RpcNet.Hosting.IRpcNetEndpoint must implement [get_LocalEndPoint]")]
    [InlineData("0.2", "declarations", "option", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("0.2", "declarations", "event", "3030 is Unauthorized at Warning")]
    [InlineData("0.2", "help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("0.2", "help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("0.2", "tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("0.2", "tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("0.2", "cluster", "route", "POST /rpcnet/actions")]
    [InlineData("0.2", "cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    [InlineData("0.3", "declarations", "api", "users of RpcNet.Cluster.ILeaseStore must implement [ReadAsync, TryWriteAsync]")]
    [InlineData("0.3", "declarations", "option", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("0.3", "declarations", "event", "6200 is LogDropped at Information")]
    [InlineData("0.3", "help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("0.3", "help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("0.3", "tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("0.3", "tool", "json", "events --json $.kind = \"99\"")]
    [InlineData("0.3", "tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("0.3", "cluster", "route", "POST /rpcnet/actions")]
    [InlineData("0.3", "cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    [InlineData("0.4", "declarations", "api", "users of RpcNet.Cluster.ILeaseStore must implement [ReadAsync, TryWriteAsync]")]
    [InlineData("0.4", "declarations", "option", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("0.4", "declarations", "event", "6200 is LogDropped at Information")]
    [InlineData("0.4", "help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("0.4", "help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("0.4", "tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("0.4", "tool", "json", "events --json $.kind = \"99\"")]
    [InlineData("0.4", "tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("0.4", "cluster", "route", "POST /rpcnet/actions")]
    [InlineData("0.4", "cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    [InlineData("0.5", "declarations", "api", "users of RpcNet.Cluster.ILeaseStore must implement [ReadAsync, TryWriteAsync]")]
    [InlineData("0.5", "declarations", "option", "WORKER_ADDR sets RpcNet:Listen:Address of a worker")]
    [InlineData("0.5", "declarations", "event", "2052 is AllowedTagsEmptied at Warning")]
    [InlineData("0.5", "help", "command", "rpcnet certs issue needs 1 arguments")]
    [InlineData("0.5", "help", "flag", "rpcnet call --timeout VALUE [default: 10]")]
    [InlineData("0.5", "tool", "json", "members --json $.members[].roundTripMs = 1500")]
    [InlineData("0.5", "tool", "json", "events --json $.kind = \"99\"")]
    [InlineData("0.5", "tool", "exit code", "rpcnet call SERVER shop.v1.Orders/Fail 5 = 69")]
    [InlineData("0.5", "cluster", "route", "POST /rpcnet/actions")]
    [InlineData("0.5", "cluster", "metric", "rpcnet.cluster.phi has the tag rpcnet.peer")]
    public async Task Facts_OfTheRelease_StillHold(string release, string probe, string kind, string example)
    {
        var facts = await Task.WhenAll(
            versions[release].Released.GetFactsAsync(probe), versions[release].Upgraded.GetFactsAsync(probe));
        var (released, current) = (facts[0][kind], facts[1][kind]);
        Assert.Contains(example, released);
        var lost = released.Except(current).Where(fact => !current.Any(now => AsksLess(now, fact))).ToList();
        Assert.True(
            lost.Count == 0,
            $"True of {release}, but no longer:\n  {string.Join("\n  ", lost)}\nNew:\n  {string.Join("\n  ", current.Except(released).Take(10))}");
    }

    [Theory]
    [MemberData(nameof(Versions.Releases), MemberType = typeof(Versions))]
    public async Task Contracts_CompiledWithTheRelease_RunOnTheCurrentLibraries(string release) => Assert.Equal(
        ["2 of 7 Sent tea", "sum 10", "#2 #3", "fault Internal", "fault Unimplemented"],
        (await versions[release].Upgraded.GetFactsAsync("cluster"))["call"]);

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
