using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>Networks other than IPv4 with Ethernet's packet size.</summary>
[Tier(Tier.CI)]
public sealed class NetworkTests
{
    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(IpVersions.V6)]
    [InlineData(IpVersions.Both)]
    internal async Task Cluster_OverOtherVersionsOfIP_AnswersEveryCall(IpVersions versions)
    {
        await using var bed = await TestBed.CreateAsync(versions);
        await bed.StartInOrderAsync(3);
        await bed.WaitForCallsAsync(50);
        await bed.AssertNoFailuresAsync();
    }

    /// <summary>The least that IPv6 allows, as in tunnels. Documents of 50 kB travel all the time.</summary>
    [Theory]
    [Tier(Tier.Nightly)]
    [InlineData(IpVersions.V4)]
    [InlineData(IpVersions.V6)]
    internal async Task Cluster_OnAPathFor1280Bytes_AnswersEveryCall(IpVersions versions)
    {
        await using var bed = await TestBed.CreateAsync(versions);
        await bed.Network.LimitPathAsync(1280);
        await bed.StartInOrderAsync(3);
        await bed.WaitForCallsAsync(100);
        await bed.AssertNoFailuresAsync();
    }
}
