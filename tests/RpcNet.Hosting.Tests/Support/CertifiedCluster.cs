using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>Members on real connections with the certificates that a test chooses, and callers of the first member.</summary>
internal sealed class CertifiedCluster : IAsyncDisposable
{
    private readonly List<IHost> _hosts = [];
    private readonly List<IAsyncDisposable> _callers = [];

    public CertifiedCluster() => Trust(Root);

    public TempFolder Folder { get; } = new();

    public TlsIdentity Root { get; } = CertificateShape.Issue("CN=root +ca", issuer: null);

    public LogCollector Log { get; } = new();

    public CalendarClock Clock { get; } = new();

    public GatedGreeter Greeter { get; } = new();

    public IServiceProvider First => _hosts[0].Services;

    public IServiceProvider Last => _hosts[^1].Services;

    public Action<IRpcNetBuilder>? Configure { get; init; }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IPEndPoint Address => First.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!;

    public static Task DrainAsync(RpcChannel channel, string member) =>
        channel.CreateClient<IAdminService>().DrainAsync(new ActionRequest { Member = member }, Token).AsTask();

    public void Trust(params TlsIdentity[] authorities) =>
        CertificateIssuer.Write(Folder.File("ca.crt"), string.Join('\n', authorities.Select(static a => a.Certificate.ExportCertificatePem())));

    public void Write(string id, TlsIdentity identity)
    {
        PemFiles.WriteCertificate(Folder.File($"{id}.crt"), identity);
        PemFiles.WriteKey(Folder.File($"{id}.key"), identity);
    }

    /// <param name="id">The node id.</param>
    /// <param name="identity">Its certificate.</param>
    /// <param name="settings">Words such as "Cluster:TargetHost=orders", below RpcNet:Certificates.</param>
    /// <param name="environment">The host's environment.</param>
    public async Task StartAsync(string id, TlsIdentity identity, string settings = "", string environment = "Production")
    {
        Write(id, identity);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment, ContentRootPath = Folder.Path });
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Logging.AddProvider(Log);
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Configuration["RpcNet:Clients:IGreeter:Target"] = "cluster:id=b";
        foreach (var setting in $"Path={id}.crt KeyPath={id}.key TrustedCaPath=ca.crt {settings}".Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            builder.Configuration[$"RpcNet:Certificates:{setting.Split('=')[0]}"] = setting.Split('=')[1];
        }

        List<string> seeds = _hosts.Count == 0 ? [] : [Address.ToString()];
        builder.Services.AddSingleton<IRpcCertificates>(p => new RpcCertificates(
            p.GetRequiredService<RpcNetSettings>(), builder.Environment, Clock, p.GetRequiredService<ILoggerFactory>()));
        builder.Services.AddKeyedSingleton(HostClock.Key, Tuple.Create<TimeProvider>(Clock)).AddSingleton(Greeter).AddRpcClient<IGreeter>();
        builder.Services.AddRpcNet().AddService<IGreeter, GatedGreeter>().AddCluster(o =>
        {
            o.NodeId = o.Tags["id"] = id;
            seeds.ForEach(o.Seeds.Add);
        });
        Configure?.Invoke(builder.Services.AddRpcNet());
        var host = builder.Build();
        try
        {
            await host.StartAsync(Token);
            _hosts.Add(host);
        }
        catch (RpcNetStartupException)
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Lets all members read their files now.</summary>
    public async Task ReloadAsync()
    {
        foreach (var services in _hosts.Select(static h => h.Services))
        {
            var settings = services.GetRequiredService<Hosting.Configuration.RpcNetSettings>();
            Assert.Empty(await ((RpcCertificates)services.GetRequiredService<IRpcCertificates>()).ReplaceAsync(settings.Options, settings.Clients, Token));
        }
    }

    public RpcChannel Call(Func<TlsIdentity>? identity, LocalHost? host = null, string? server = null)
    {
        var address = server is null ? Address : First.GetRequiredKeyedService<IRpcNetEndpoint>(server).LocalEndPoint!;
        var options = new RpcChannelOptions { Target = address, Tls = Present(identity), Host = host };
        var channel = new RpcChannel(First.GetRequiredService<ITransport>(), options, Log);
        _callers.Add(channel);
        return channel;
    }

    /// <summary>Opens a gossip connection.</summary>
    public async Task<ITransportConnection> JoinAsync(TlsIdentity identity)
    {
        var connection = await First.GetRequiredService<ITransport>().ConnectAsync(
            new TransportConnectOptions { EndPoint = Address, ApplicationProtocols = [ClusterProtocol.Alpn], Tls = Present(() => identity) }, Token);
        _callers.Add(connection);
        return connection;
    }

    /// <summary>Calls the member "b" from the first one.</summary>
    public async Task CallWorkerAsync()
    {
        var greeter = First.GetRequiredService<IGreeter>().WithCallOptions(new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(30) });
        Assert.Equal(3, await greeter.MeasureAsync("you", Token));
    }

    public async ValueTask DisposeAsync()
    {
        Greeter.Gate.TrySetResult();
        foreach (var caller in _callers)
        {
            await caller.DisposeAsync();
        }

        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }

        Folder.Dispose();
    }

    private static TlsClientOptions Present(Func<TlsIdentity>? identity) => new()
    {
        SelectIdentity = () => identity is null ? null
            : new TlsIdentity(KeyImport.Copy(identity().Certificate), identity().Intermediates),
        ValidateServer = static _ => null,
    };
}
