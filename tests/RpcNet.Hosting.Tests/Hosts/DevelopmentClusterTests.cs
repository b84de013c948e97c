using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>Two projects on one developer's machine, each started in its own folder and with nothing configured about certificates.</summary>
[Tier(Tier.CI)]
public sealed class DevelopmentClusterTests : IAsyncDisposable
{
    private readonly TempFolder _web = new();
    private readonly TempFolder _worker = new();
    private readonly LogCollector _log = new();
    private readonly List<IHost> _hosts = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }

        _web.Dispose();
        _worker.Dispose();
    }

    [Fact]
    public async Task TwoProjects_WithNothingConfigured_Meet()
    {
        var web = await StartAsync(_web, seed: null);
        await StartAsync(_worker, AddressOf(web));
        var members = web.Services.GetRequiredService<IClusterMembership>();
        await Eventually.True(() => members.Members.Length == 2, "the two see each other");
        Assert.Empty(Directory.GetFileSystemEntries(_web.Path));
    }

    [Fact]
    public async Task TwoProjects_WithFoldersOfTheirOwn_AreToldWhyTheyDoNotMeet()
    {
        var web = await StartAsync(_web, seed: null, ("RpcNet:Certificates:DevelopmentDirectory", "certs"));
        await StartAsync(_worker, AddressOf(web), ("RpcNet:Certificates:DevelopmentDirectory", "certs"));
        await Eventually.True(() => _log.Has(3030) && _log.Has(3008), "both the reason and the silent seed are warned of");
        var reason = _log.Entries.First(static e => e.Id.Id == 3030);
        Assert.Equal(LogLevel.Warning, reason.Level);
        Assert.Contains("set RpcNet:Certificates:DevelopmentDirectory to one folder for both", reason.Text);
        Assert.Contains("RpcNet:Certificates:DevelopmentDirectory", _log.Entries.First(static e => e.Id.Id == 3008).Text);
    }

    private static string AddressOf(IHost host) => host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.ToString();

    private async Task<IHost> StartAsync(TempFolder folder, string? seed, params (string Key, string Value)[] settings)
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported || SystemNetQuicTransport.IsSupported, "No QUIC engine can be loaded on this machine.");
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Development", ContentRootPath = folder.Path });
        builder.Logging.AddProvider(_log);
        builder.Configuration.AddInMemoryCollection([new("RpcNet:Listen:Address", "127.0.0.1:0")]);
        builder.Configuration.AddInMemoryCollection(settings.Select(static s => KeyValuePair.Create(s.Key, (string?)s.Value)));
        builder.Services.AddRpcNet().AddCluster(o =>
        {
            if (seed is not null)
            {
                o.Seeds.Add(seed);
            }
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(TestContext.Current.CancellationToken);
        return host;
    }
}
