using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;

namespace RpcNet.Cli.Tests;

/// <summary>A server on loopback, as an application would start it.</summary>
internal sealed class ServerHost : IAsyncDisposable
{
    private readonly IHost _host;

    private ServerHost(IHost host) => _host = host;

    public IServiceProvider Services => _host.Services;

    public int Port => Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;

    public string Address => $"127.0.0.1:{Port}";

    /// <summary>Starts a server under development, or one with the certificates in a folder.</summary>
    public static async Task<ServerHost> StartAsync(Action<IServiceCollection> configure, string? certificates = null, params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            EnvironmentName = certificates is null ? Environments.Development : Environments.Production,
        });
        builder.Configuration.AddInMemoryCollection(
        [
            new("RpcNet:Listen:Address", "127.0.0.1:0"),
            new("RpcNet:Certificates:Directory", certificates),
            new("RpcNet:Transport:AllowTls12", $"{Needs.Tls12}"),
        ]);
        builder.Configuration.AddInMemoryCollection(settings.Select(static s => new KeyValuePair<string, string?>($"RpcNet:{s.Key}", s.Value)));
        configure(builder.Services);
        var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return new ServerHost(host);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync(CancellationToken.None);
        await ((IAsyncDisposable)_host).DisposeAsync();
    }
}
