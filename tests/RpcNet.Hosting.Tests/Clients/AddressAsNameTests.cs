using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Clients;

public sealed class AddressAsNameTests
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(settings: null);

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("'127.0.0.1'", true)]
    [InlineData("localhost", false)]
    [InlineData("orders.example", false)]
    public async Task Address_WithoutAPort_IsExplainedAtTheStart(string address, bool isInjected)
    {
        _builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true }));
        _builder.Services.AddRpcClient<IGreeter>(address);
        if (isInjected)
        {
            _builder.Services.AddHostedService<Caller>();
        }

        using var host = _builder.Build();

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => host.StartAsync(TestContext.Current.CancellationToken));
        Assert.Contains("The port is missing", Assert.Single(e.Problems));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Name_ThatLooksLikeAnAddress_StaysAName(bool hasUnnamedClient)
    {
        _builder.Services.AddRpcClient<IGreeter>("10.0.0.1").Configure(static o => o.Target = "localhost:1");
        if (hasUnnamedClient)
        {
            _builder.Services.AddRpcClient<IGreeter>("localhost:2");
        }

        using var host = _builder.Build();

        Assert.NotNull(host.Services.GetKeyedService<IGreeter>("10.0.0.1"));
        Assert.Equal(hasUnnamedClient, host.Services.GetService<IGreeter>() is not null);
    }

    private sealed class Caller(IGreeter greeter) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken) => await greeter.GreetAsync("Ada", stoppingToken);
    }
}
