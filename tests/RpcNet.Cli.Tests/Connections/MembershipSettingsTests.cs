using Microsoft.Extensions.Configuration;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests.Connections;

public sealed class MembershipSettingsTests
{
    private const string Setting = "RpcNet:Certificates:Cluster:TargetHost";

    [Theory]
    [InlineData(null, null, null)]
    [InlineData(null, "orders", "orders")]
    [InlineData(null, "10.0.0.1", null)]
    [InlineData("members", "app1", "members")]
    public void NameOfMembers_ComesFromTheEnvironmentOrTheServersName(string? variable, string? serverName, string? expected)
    {
        var environment = new ConfigurationBuilder().AddInMemoryCollection([new(Setting, variable)]).Build();

        Assert.Equal(expected, MembershipSettings.Read(environment, serverName).ToDictionary().GetValueOrDefault(Setting));
    }
}
