using Microsoft.Extensions.Configuration;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests.Connections;

public sealed class TlsSettingsTests
{
    [Theory]
    [InlineData(true, null, "false")]
    [InlineData(true, "true", "true")]
    [InlineData(false, null, "true")]
    [InlineData(false, "", "true")]
    [InlineData(false, "false", "false")]
    public void Read_BySystemAndEnvironment_AllowsTls12(bool hasTls13, string? variable, string expected)
    {
        var environment = new ConfigurationBuilder().AddInMemoryCollection([new("RpcNet:Transport:AllowTls12", variable)]).Build();

        Assert.Equal([new("RpcNet:Transport:AllowTls12", expected)], TlsSettings.Read(environment, hasTls13));
    }
}
