using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>
/// Clusters over real QUIC with the certificates that people have: they carry names and no addresses, and an intermediate issued them.
/// </summary>
[Tier(Tier.CI)]
public sealed class CompanyCertificateTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();
    private readonly List<IHost> _hosts = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }

        _folder.Dispose();
    }

    [Theory]
    [InlineData("Ngtcp2", "pem", false)]
    [InlineData("Ngtcp2", "pem", true)]
    [InlineData("Ngtcp2", "pfx", true)]
    [InlineData("SystemNetQuic", "pem", false)]
    [InlineData("SystemNetQuic", "pem", true)]
    [InlineData("SystemNetQuic", "pfx", true)]
    public async Task Members_WithOneNameInAllCertificates_MeetAndCallEachOther(string engine, string form, bool withIntermediate)
    {
        CompanyAuthority.Create(withIntermediate).Issue(_folder.Path, "orders", "orders.default.svc");
        var first = await StartAsync(engine, "caller", form, seed: null, ("RpcNet:Certificates:Cluster:TargetHost", "orders"));
        await StartAsync(engine, "worker", form, AddressOf(first), ("RpcNet:Certificates:Cluster:TargetHost", "orders"));
        await GreetAsync(first);
    }

    [Theory]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    public async Task Members_EachWithItsHostsName_MeetIfTheAuthorityIsThatOfMembers(string engine)
    {
        var authority = CompanyAuthority.Create();
        authority.Issue(_folder.File("a"), "a.company.test");
        authority.Issue(_folder.File("b"), "b.company.test");
        var first = await StartAsync(engine, "caller", "pem", seed: null, [.. Files("a"), ("RpcNet:Certificates:Cluster:TrustedCaPath", "a/ca.crt")]);
        await StartAsync(engine, "worker", "pem", AddressOf(first), [.. Files("b"), ("RpcNet:Certificates:Cluster:TrustedCaPath", "a/ca.crt")]);
        await GreetAsync(first);
    }

    [Theory]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    public async Task Client_OutsideTheCluster_CallsTheWorkersThatADirectorNames(string engine)
    {
        CompanyAuthority.Create().Issue(_folder.Path, "localhost", "orders");
        var director = await StartAsync(engine, "director", "pem", seed: null);
        await StartAsync(engine, "worker", "pem", AddressOf(director));
        var port = director.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;
        var client = await StartAsync(engine, "client", "pem", seed: null, ("RpcNet:Listen:Address", ""), ("RpcNet:Clients:IGreeter:Target", $"director:localhost:{port}?role=worker"));
        await GreetAsync(client);
    }

    [Fact]
    public async Task Client_WithTheNameOfItsDirector_CallsWorkersThatHaveTheMembersName()
    {
        var authority = CompanyAuthority.Create();
        authority.Issue(_folder.File("a"), "a.company.test", "orders");
        authority.Issue(_folder.File("b"), "b.company.test", "orders");
        (string, string) common = ("RpcNet:Certificates:Cluster:TargetHost", "orders");
        var director = await StartAsync("Ngtcp2", "director", "pem", seed: null, [.. Files("a"), common]);
        await StartAsync("Ngtcp2", "worker", "pem", AddressOf(director), [.. Files("b"), common]);
        var client = await StartAsync(
            "Ngtcp2", "client", "pem", seed: null,
            [
                .. Files("a"), common, ("RpcNet:Listen:Address", ""),
                ("RpcNet:Clients:IGreeter:Target", $"director:{AddressOf(director)}?role=worker"), ("RpcNet:Clients:IGreeter:TargetHost", "a.company.test"),
            ]);
        await GreetAsync(client);
    }

    [Theory]
    [InlineData("Ngtcp2")]
    [InlineData("SystemNetQuic")]
    public async Task Certificates_RenewedByAnotherIntermediateWhileTheClusterRuns_LetNewMembersIn(string engine)
    {
        var authority = CompanyAuthority.Create();
        authority.Issue(_folder.File("running"), "orders");
        var first = await StartAsync(engine, "caller", "pem", seed: null, Files("running"));

        authority.WithIntermediate("CN=Company Issuing CA 2").Issue(_folder.File("running"), "orders");
        await Eventually.True(() => _log.Has(2011), "the certificate is read again");
        authority.WithIntermediate("CN=Company Issuing CA 3").Issue(_folder.File("new"), "orders");
        await StartAsync(engine, "worker", "pem", AddressOf(first), Files("new"));
        await GreetAsync(first);
    }

    [Fact]
    public async Task HostedService_ThatGetsAClient_StartsWithoutWarnings()
    {
        // Hosted services, and with them their clients, are made before the host reads its certificates.
        CompanyAuthority.Create().Issue(_folder.Path, "localhost", "orders");
        var director = await StartAsync("Ngtcp2", "director", "pem", seed: null);
        await StartAsync("Ngtcp2", "worker", "pem", AddressOf(director));
        var port = director.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;
        var client = await StartAsync("Ngtcp2", "client", "pem", seed: null, ("RpcNet:Listen:Address", ""), ("RpcNet:Clients:IGreeter:Target", $"director:localhost:{port}?role=worker"));
        await GreetAsync(client);
        Assert.DoesNotContain(_log.Entries, static e => e.Level >= LogLevel.Warning);
    }

    private static string AddressOf(IHost host) => host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.ToString();

    private static async Task GreetAsync(IHost host)
    {
        if (host.Services.GetService<WorkerRegistry>() is { } registry)
        {
            await Eventually.True(() => registry.Workers is [{ State: RpcEndpointState.Ready }], "the worker is in the registry");
        }

        var greeter = host.Services.GetRequiredService<IGreeter>().WithCallOptions(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(20) });
        Assert.Equal("Hello you", await greeter.GreetAsync("you", Token));
    }

    private (string Key, string Value)[] Files(string folder) =>
    [
        ("RpcNet:Certificates:Path", $"{folder}/tls.crt"),
        ("RpcNet:Certificates:KeyPath", $"{folder}/tls.key"),
        ("RpcNet:Certificates:TrustedCaPath", $"{folder}/ca.crt"),
    ];

    private async Task<IHost> StartAsync(string engine, string role, string form, string? seed, params (string Key, string Value)[] settings)
    {
        Assert.SkipUnless(engine == "Ngtcp2" ? Ngtcp2Transport.IsSupported : SystemNetQuicTransport.IsSupported, $"{engine} cannot be loaded on this machine.");
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Production", ContentRootPath = _folder.Path });
        builder.Logging.AddProvider(_log);
        builder.Configuration.AddInMemoryCollection(
        [
            new("RpcNet:Listen:Address", "127.0.0.1:0"),
            new("RpcNet:Transport:Engine", engine),
            new("RpcNet:Certificates:TrustedCaPath", "ca.crt"),
            new("RpcNet:Certificates:Cluster:TargetHost", settings.Any(static s => s.Key.Contains(":Cluster:", StringComparison.Ordinal)) ? null : "orders"),
            .. form == "pfx"
                ? [new("RpcNet:Certificates:Path", "id.pfx"), new("RpcNet:Certificates:Password", "pw")]
                : new KeyValuePair<string, string?>[] { new("RpcNet:Certificates:Path", "tls.crt"), new("RpcNet:Certificates:KeyPath", "tls.key") },
        ]);
        builder.Configuration.AddInMemoryCollection(settings.Select(static s => KeyValuePair.Create(s.Key, (string?)s.Value)));
        builder.Services.AddScoped<CallScope>();
        var rpc = builder.Services.AddRpcNet();
        if (role == "worker")
        {
            rpc.AddService<IGreeter, Greeter>();
        }
        else
        {
            builder.Configuration["RpcNet:Clients:IGreeter:Target"] ??= "cluster:role=worker";
            builder.Services.AddRpcClient<IGreeter>();
            builder.Services.AddHostedService<Caller>();
        }

        if (role != "client")
        {
            rpc.AddCluster(o =>
            {
                o.Tags["role"] = role;
                if (seed is not null)
                {
                    o.Seeds.Add(seed);
                }
            });
        }

        if (role == "director")
        {
            rpc.AddDirector();
        }

        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Token);
        return host;
    }

    private sealed class Caller(IGreeter greeter) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => greeter is null ? throw new InvalidOperationException() : Task.CompletedTask;
    }
}
