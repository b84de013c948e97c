using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>Processes with valid certificates that aren't who they say they are, over real QUIC. They accept everyone and hide their own mistakes.</summary>
[Tier(Tier.CI)]
public sealed class ImpostorTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ClusterAuthority _authority;
    private readonly LogCollector _log = new();
    private readonly List<IHost> _hosts = [];

    public ImpostorTests() => _authority = ClusterAuthority.Create(_folder.File("authority"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync(CancellationToken.None);
            host.Dispose();
        }

        _authority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Member_ThatClaimsTheIdOfAnother_IsRefused()
    {
        var first = await StartAsync("first");
        await StartAsync("payments", AddressOf(first));
        await MembersAsync(first, "first", "payments");

        await StartAsync("thief", AddressOf(first), claims: "payments");

        await Eventually.True(() => _log.Has(3040), "the claim is refused");
        Assert.Contains("it claims to be node 'payments', but its certificate is that of node 'thief'", _log.Entries.First(static e => e.Id.Id == 3040).Text);
        await MembersAsync(first, "first", "payments");
        Assert.DoesNotContain(_log.Entries, static e => e.Id.Id is 3003 or 3007);
    }

    [Fact]
    public async Task Client_ThatTriesToJoin_IsRefused()
    {
        var first = await StartAsync("first");
        await StartAsync("web", AddressOf(first), claims: "web", isClient: true);

        await Eventually.True(() => _log.Has(2021), "the client is refused");
        var refusal = _log.Entries.First(static e => e.Id.Id == 2021).Text;
        Assert.StartsWith("Refused CN=web at 127.0.0.1:", refusal);
        Assert.Contains("names no node", refusal);
        await MembersAsync(first, "first");
    }

    [Fact]
    public async Task Member_WhoseCertificateIsRevoked_IsCutOffWhileItRuns()
    {
        var first = await StartAsync("first");
        await StartAsync("stolen", AddressOf(first));
        await MembersAsync(first, "first", "stolen");
        Assert.Contains(_log.Entries, static e => e.Id.Id == 2030 && e.Text.StartsWith("Admitted spiffe://rpcnet/member/stolen at 127.0.0.1:", StringComparison.Ordinal));

        Assert.Equal(1, _authority.Revoke("stolen"));
        File.Copy(_folder.File("authority/ca.crl"), _folder.File("first/certs/ca.crl"), overwrite: true);

        await Eventually.True(() => _log.Entries.Any(static e => e.Id.Id == 2021 && e.Text.Contains("has been revoked", StringComparison.Ordinal)), "its connection is closed");
        await MembersAsync(first, "first");
    }

    [Fact]
    public async Task Caller_WhoseCertificateIsRevoked_IsCutOffDuringItsCalls()
    {
        var server = await StartAsync("first");
        _authority.IssueClient(_folder.File("web/certs"), "web").Dispose();
        var identity = CertificateFiles.LoadIdentity(new() { Path = "tls.crt", KeyPath = "tls.key" }, "", _folder.File("web/certs"), TimeProvider.System.GetUtcNow());
        await using var channel = new RpcChannel(server.Services.GetRequiredService<ITransport>(), new RpcChannelOptions
        {
            Target = server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!,
            Tls = new TlsClientOptions { TargetHost = "localhost", SelectIdentity = () => identity, ValidateServer = static _ => null },
        });
        var greeter = channel.CreateClient<IGreeter>();
        Assert.Equal("Hello you", await greeter.GreetAsync("you", Token));

        _authority.Revoke("web");
        File.Copy(_folder.File("authority/ca.crl"), _folder.File("first/certs/ca.crl"), overwrite: true);

        await Eventually.True(() => _log.Has(2105), "its connection is closed");
        Assert.Contains("'CN=web'", _log.Entries.First(static e => e.Id.Id == 2105).Text);
        await Assert.ThrowsAsync<RpcFaultException>(() => greeter.GreetAsync("you", Token).AsTask());
    }

    private static string AddressOf(IHost host) => host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.ToString();

    private static Task MembersAsync(IHost host, params string[] ids)
    {
        var membership = host.Services.GetRequiredService<IClusterMembership>();
        return Eventually.True(
            () => membership.Members.Where(static m => m.State == MemberState.Alive).Select(static m => m.Id.Value).SequenceEqual(ids),
            $"the members are {string.Join(", ", ids)}");
    }

    /// <param name="name">Whose certificate it has.</param>
    /// <param name="seed">The member to join through.</param>
    /// <param name="claims">The node id that an impostor uses.</param>
    /// <param name="isClient">Whether the certificate is a client's.</param>
    private async Task<IHost> StartAsync(string name, string? seed = null, string? claims = null, bool isClient = false)
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported || SystemNetQuicTransport.IsSupported, "No QUIC engine can be loaded on this machine.");
        var certs = _folder.File($"{name}/certs");
        (isClient ? _authority.IssueClient(certs, name) : _authority.IssueMember(certs, name)).Dispose();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Production", ContentRootPath = _folder.File(name) });
        builder.Logging.AddProvider(_log);
        builder.Configuration.AddInMemoryCollection([new("RpcNet:Listen:Address", "127.0.0.1:0"), new("RpcNet:Cluster:Profile", "Local")]);
        if (claims is not null)
        {
            builder.Services.AddSingleton<IRpcCertificates>(new Careless(CertificateFiles.LoadIdentity(
                new() { Path = "tls.crt", KeyPath = "tls.key" }, "", certs, TimeProvider.System.GetUtcNow())));
            builder.Configuration["RpcNet:Cluster:NodeId"] = claims;
        }

        builder.Services.AddScoped<CallScope>();
        builder.Services.AddRpcNet().AddService<IGreeter, Greeter>().AddCluster(o =>
        {
            if (seed is not null)
            {
                o.Seeds.Add(seed);
            }
        });
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync(Token);
        return host;
    }

    private sealed class Careless(TlsIdentity identity) : IRpcCertificates
    {
        public TlsIdentity? ClientIdentity => identity;

        public TlsIdentity? ClusterIdentity => identity;

        public bool AllowAnonymousCluster => true;

        public string? ClusterTargetHost => null;

        public PeerCertificateValidator ValidateServer { get; } = static _ => null;

        public PeerCertificateValidator? ValidateClient => ValidateServer;

        public PeerCertificateValidator ValidateMember => ValidateServer;

        public TlsIdentity? GetServerIdentity(string? serverName) => identity;

        public ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken) => default;
    }
}
