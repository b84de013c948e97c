using System.Net;
using RpcNet.Transports.QuicAndTcp;
using static RpcNet.Transports.Tests.Paths.IsolatedPeer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>A load balancer may forget a UDP flow, so only an address that leads straight to its server gets QUIC.</summary>
public sealed class TranslatedAddressTests
{
    private const string AllAnswered = "running: answered\nnew: answered\nstream: True 2";

    [Theory]
    [InlineData("10.96.0.10", true)]
    [InlineData("::ffff:10.96.0.10", true)]
    [InlineData("172.30.0.1", true)]
    [InlineData("192.168.194.129", true)]
    [InlineData("100.64.0.10", true)]
    [InlineData("34.118.224.1", true)]
    [InlineData("fd00:10:96::a", true)]
    [InlineData("127.0.0.1", false)]
    [InlineData("::1", false)]
    [InlineData("172.32.0.1", false)]
    [InlineData("203.0.113.7", false)]
    [InlineData("2001:db8::1", false)]
    public void Address_IsPrivateIfAServiceCanHaveIt(string address, bool isPrivate) =>
        Assert.Equal(isPrivate, TranslatedAddresses.IsPrivate(IPAddress.Parse(address)));

    [Theory]
    [Tier(Tier.CI)]
    [InlineData("Ngtcp2+Tcp", "10.96.0.1", "10.1.0.1")]
    [InlineData("Ngtcp2+Tcp+Later", "fd00:96::1", "fd00:1::1")]
    [InlineData("SystemNetQuic+Tcp+Later", "10.96.0.1", "10.1.0.1")]
    public async Task Calls_ThroughAServiceThatLosesItsUdpFlows_GoOn(string engine, string service, string server)
    {
        var output = await RunAsync(Translate(service, server), "disturb-calls", engine, service, Drop("meta l4proto udp"));

        Assert.Contains(AllAnswered, output, StringComparison.Ordinal);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData("Ngtcp2+Tcp+Later", "10.1.0.1", "10.1.0.1")]
    [InlineData("Ngtcp2+Tcp+Later", "203.0.113.7", "10.1.0.1")]
    [InlineData("Ngtcp2", "10.96.0.1", "10.1.0.1")]
    [InlineData("SystemNetQuic+Tcp+Later", "10.1.0.1", "10.1.0.1")]
    public async Task OwnOrPublicAddress_OrAnEngineWithoutTcp_GetsOnlyQuic(string engine, string target, string server)
    {
        var output = await RunAsync(Translate(target, server), "disturb-calls", engine, target, "true");

        Assert.Contains("connections: quic.", output, StringComparison.Ordinal);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Service_ThatDropsTcp_IsCalledByQuic()
    {
        var setUp = $"{Translate("10.96.0.1", "10.1.0.1")} && {Drop("meta l4proto tcp")}";

        var output = await RunAsync(setUp, "disturb-calls", "Ngtcp2+Tcp", "10.96.0.1", "true");

        Assert.Contains($"connections: quic.\nchange: 0\n{AllAnswered}", output, StringComparison.Ordinal);
    }

    private static string Translate(string service, string server)
    {
        var (family, flags) = server.Contains(':', StringComparison.Ordinal) ? ("ip6", "nodad") : ("ip", "");
        return $"ip address add {server} dev lo {flags} && ip address replace {service} dev lo {flags} && nft 'add table {family} proxy; "
            + $"add chain {family} proxy out {{ type nat hook output priority -100; }}; "
            + $"add rule {family} proxy out {family} daddr {service} dnat to {server}'";
    }
}
