namespace RpcNet.Architecture.Tests.Kit;

public sealed class PortsTests
{
    /// <summary>Linux gives out ports from here by default. Windows and macOS start higher.</summary>
    private const int FirstDynamicPort = 32_768;

    /// <summary>With this many, ports that are only free at the moment of asking would repeat.</summary>
    [Fact]
    public void Find_ManyTimes_NeverRepeatsAPort() =>
        Assert.Distinct(Enumerable.Range(0, 400).Select(static _ => Ports.Find()));

    [Fact]
    public void Find_Port_IsBelowThoseThatTheSystemGivesOut() => Assert.InRange(Ports.Find(), 1024, FirstDynamicPort - 1);
}
