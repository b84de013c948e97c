using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Tests.Transports;

public sealed class Tls12SettingTests
{
    [Theory]
    [InlineData(false, "Development", null, true)]
    [InlineData(false, "Production", "true", true)]
    [InlineData(true, "Development", null, false)]
    [InlineData(true, "Production", null, false)]
    [InlineData(true, "Production", "true", true)]
    public void Tcp_BySystemEnvironmentAndSetting_AllowsTls12(bool hasTls13, string environment, string? setting, bool expected) =>
        Assert.Equal(expected, Assert.IsType<TcpTransport>(CreateTcp(hasTls13 ? SystemTls.Linux : SystemTls.MacOS, environment, setting)).AllowTls12);

    [Theory]
    [InlineData("Production", null)]
    [InlineData("Staging", null)]
    [InlineData("Development", "false")]
    public void Tcp_WithoutTls13AndNotAllowed_NamesTheSetting(string environment, string? setting)
    {
        var e = Assert.Throws<RpcNetStartupException>(() => CreateTcp(SystemTls.Windows10, environment, setting));

        Assert.EndsWith("To use TLS 1.2, set RpcNet:Transport:AllowTls12 to true.", e.Message, StringComparison.Ordinal);
    }

    private static ITransport CreateTcp(SystemTls system, string environment, string? setting)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment });
        builder.Configuration.AddInMemoryCollection(setting is null ? [] : [new("RpcNet:Transport:AllowTls12", setting)]);
        builder.Services.AddSingleton(system).AddRpcClients();
        using var host = builder.Build();
        return host.Services.GetRequiredService<IRpcTransportFactory>().Create(RpcTransportEngine.Tcp);
    }
}
