using static RpcNet.Transports.Tests.Paths.IsolatedPeer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>A VPN comes up: new sockets get another local address, and packets of the old one are dropped without an error.</summary>
[Tier(Tier.System)]
public sealed class RouteChangeTests
{
    private const string SetUp = "for a in 10.1.0.1 10.2.0.1 10.3.0.1; do ip address add $a dev lo; done";

    [Theory]
    [InlineData("Ngtcp2", 0)]
    [InlineData("Ngtcp2+Tcp+Later", 4)]
    [InlineData("SystemNetQuic", 0)]
    [InlineData("SystemNetQuic+Tcp+Later", 4)]
    public async Task RunningCalls_AfterTheRouteHasChanged_GoOn(string engine, int secondsWithoutRoute)
    {
        var change = $"{Drop("ip saddr 10.2.0.1")} && {Drop("ip daddr 10.2.0.1")} "
            + $"&& {{ (sleep {secondsWithoutRoute}; {RouteFrom("10.3.0.1")}) & }}";

        var output = await RunAsync($"{SetUp} && {RouteFrom("10.2.0.1")}", "disturb-calls", engine, "10.1.0.1", change);

        Assert.Contains("running: answered\nnew: answered\nstream: True 2", output, StringComparison.Ordinal);
    }

    private static string RouteFrom(string address) => $"ip route replace local 10.1.0.1 dev lo table local src {address}";
}
