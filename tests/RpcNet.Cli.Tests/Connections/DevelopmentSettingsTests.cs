using Microsoft.Extensions.Configuration;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests.Connections;

public sealed class DevelopmentSettingsTests
{
    private const string Setting = "RpcNet:Certificates:DevelopmentDirectory";

    [Fact]
    public void Read_OfARelativeFolder_StartsAtTheCurrentOne() =>
        Assert.Equal([new(Setting, Path.Combine(Environment.CurrentDirectory, "shared"))], Read("shared"));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public void Read_WithoutAFolder_LeavesTheDefault(string? folder) => Assert.Empty(Read(folder));

    private static IEnumerable<KeyValuePair<string, string?>> Read(string? folder) =>
        DevelopmentSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new(Setting, folder)]).Build());
}
