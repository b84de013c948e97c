using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RpcNet.Hosting.Transports;

namespace RpcNet.Hosting.Tests.Transports;

public sealed class IoThreadsSettingTests
{
    [Theory]
    [InlineData("InlineShortCalls", "true", 0)]
    [InlineData("IoThreads", "0", 0)]
    [InlineData("IoThreads", "1", 1)]
    [InlineData("IoThreads", "4", 4)]
    public void Threads_AreLeftToTheEngine_UnlessANumberIsSet(string key, string value, int threads)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Configuration[$"RpcNet:Transport:{key}"] = value;
        builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet"));
        using var host = builder.Build();

        var options = host.Services.GetRequiredService<IOptions<RpcNetOptions>>().Value.Transport;
        Assert.Equal((threads, threads), (options.IoThreads, TransportFactory.CreateOptions(options, new(default, default)).IoThreads));
    }
}
