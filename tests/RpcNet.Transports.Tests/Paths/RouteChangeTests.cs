using static RpcNet.Transports.Tests.Paths.IsolatedPeer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>A VPN comes up: new sockets get another local address, and the old address no longer works.</summary>
[Tier(Tier.CI)]
public sealed class RouteChangeTests
{
    private const string Server = "10.1.0.1";
    private const string Old = "10.2.0.1";
    private const string New = "10.3.0.1";

    private static readonly string s_setUp = $"for a in {Server} {Old} {New}; do ip address add $a dev lo; done && {RouteFrom(Old)}";

    public enum OldPath { DropsOnTheWay, IsBlockedLocally, LosesItsAddress }

    [Theory]
    [InlineData("Ngtcp2", OldPath.DropsOnTheWay, 0)]
    [InlineData("Ngtcp2+Tcp+Later", OldPath.DropsOnTheWay, 4)]
    [InlineData("SystemNetQuic", OldPath.DropsOnTheWay, 0)]
    [InlineData("SystemNetQuic+Tcp+Later", OldPath.DropsOnTheWay, 4)]
    [InlineData("Tcp", OldPath.DropsOnTheWay, 0)]
    [InlineData("Tcp", OldPath.IsBlockedLocally, 4)]
    [TierData(Tier.Nightly, "Tcp", OldPath.LosesItsAddress, 0)]
    [TierData(Tier.Nightly, "Ngtcp2", OldPath.IsBlockedLocally, 0)]
    [TierData(Tier.Nightly, "Ngtcp2", OldPath.LosesItsAddress, 0)]
    [TierData(Tier.Nightly, "SystemNetQuic", OldPath.IsBlockedLocally, 0)]
    [TierData(Tier.Nightly, "SystemNetQuic", OldPath.LosesItsAddress, 0)]
    public async Task RunningCalls_AfterTheRouteHasChanged_GoOn(string engine, OldPath path, int secondsWithoutRoute)
    {
        var change = $"{Break(path)} && {{ (sleep {secondsWithoutRoute}; {RouteFrom(New)}) & }}";

        var output = await RunAsync(s_setUp, "disturb-calls", engine, Server, change);

        Assert.Contains("running: answered\nnew: answered\nstream: True 2", output, StringComparison.Ordinal);
    }

    private static string Break(OldPath path) => path switch
    {
        OldPath.DropsOnTheWay => $"{Drop($"ip saddr {Old}")} && {Drop($"ip daddr {Old}")}",
        OldPath.IsBlockedLocally => $"{Drop($"ip saddr {Old}", "output")} && {Drop($"ip daddr {Old}")}",
        _ => $"{RouteFrom(New)} && ip address delete {Old}/32 dev lo",
    };

    private static string RouteFrom(string address) => $"ip route replace local {Server} dev lo table local src {address}";
}
