using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>Certificates that are configured as in 0.1 are presented and trusted where they were then, and nowhere else.</summary>
public sealed class FormerCertificatesTests : IAsyncDisposable
{
    private readonly CertifiedCluster _cluster = new();
    private readonly TlsIdentity _foreign = CertificateShape.Issue("CN=foreign +ca", issuer: null);
    private readonly List<IHost> _hosts = [];

    public ValueTask DisposeAsync()
    {
        _hosts.ForEach(static host => host.Dispose());
        return _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("Certificates:Client", "client, client")]
    [InlineData("Certificates:Cluster", "member")]
    [InlineData("Clients:x:Certificate", "x")]
    [InlineData("Servers:x:Certificates", "server, server by name")]
    [InlineData("Servers:x:Certificates:Names:sni", "server by name")]
    [InlineData("Certificates:Names:sni", "by name, server by name")]
    public async Task Identity_FromEachSource_IsPresentedOnlyInItsPlace(string section, string places)
    {
        var special = CertificateShape.Issue("CN=special", _cluster.Root);
        _cluster.Write("special", special);
        File.WriteAllBytes(_cluster.Folder.File("special.pfx"), special.Certificate.Export(X509ContentType.Pkcs12, "word"));
        var name = $"rpcnet-test-{Guid.NewGuid():N}";
        using var store = new X509Store(name, StoreLocation.CurrentUser, OpenFlags.ReadWrite);
        store.Add(special.Certificate);
        try
        {
            foreach (var source in (string[])["Path=special.crt KeyPath=special.key", "PfxPath=special.pfx Password=word", $"Store:Subject=special Store:Name={name}"])
            {
                var certificates = await LoadAsync(string.Join(' ', source.Split(' ').Select(setting => $"{section}:{setting}")));
                (string Place, TlsIdentity? Identity)[] presented =
                [
                    ("own", certificates.GetServerIdentity(null)), ("by name", certificates.GetServerIdentity("sni")),
                    ("server", certificates.GetServerIdentity(null, "x")), ("server by name", certificates.GetServerIdentity("sni", "x")),
                    ("client", certificates.ClientIdentity), (section.StartsWith("Clients", StringComparison.Ordinal) ? "x" : "client", certificates.GetClientIdentity("x")),
                    ("member", certificates.ClusterIdentity),
                ];
                Assert.Equal(places, string.Join(", ", presented.Where(static p => p.Identity!.Certificate.Subject == "CN=special").Select(static p => p.Place)));
            }

            var elsewhere = $"{section}:Store:Subject=special {section}:Store:Name={name} {section}:Store:Location=LocalMachine";
            Assert.Contains("have no such certificate", (await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(elsewhere))).Message);
        }
        finally
        {
            store.RemoveRange(store.Certificates);
        }
    }

    [Theory]
    [InlineData("Servers:x:Certificates", 1)]
    [InlineData("Clients:x:Certificate", 3)]
    [InlineData("Clients:x:Certificate", 3, "Development")]
    public async Task Authority_ReplacesThatOfTheProcessInItsPlace(string section, int place, string environment = "Production")
    {
        File.WriteAllText(_cluster.Folder.File("foreign.crt"), _foreign.Certificate.ExportCertificatePem());
        var certificates = await LoadAsync($"{section}:TrustedCaPath=foreign.crt", environment);
        PeerCertificateValidator[] validators = [certificates.ValidateClient!, certificates.GetClientValidator("x")!, certificates.ValidateServer, certificates.GetServerValidator("x")];
        foreach (var (index, validate) in validators.Index())
        {
            Assert.Equal((index != place, index == place), (Accepts(_cluster.Root), Accepts(_foreign)));

            bool Accepts(TlsIdentity issuer) => validate(new(CertificateShape.Issue("CN=peer peer", issuer).Certificate, [], index < 2 ? null : "peer", null)) is null;
        }
    }

    /// <summary>Each member's own certificate is for servers only, and the one for its calls is no member's.</summary>
    [Fact(Timeout = 60_000)]
    public async Task Members_WithOneCertificateForGossipAndOneForCalls_MeetCallAndControlEachOther()
    {
        _cluster.Write("gossip", CertificateShape.Issue("CN=gossip orders +client", _cluster.Root));
        _cluster.Write("caller", CertificateShape.Issue("CN=caller +client", _cluster.Root));
        const string Settings = "Cluster:TargetHost=orders Cluster:Path=gossip.crt Cluster:KeyPath=gossip.key Client:Path=caller.crt Client:KeyPath=caller.key";
        await _cluster.StartAsync("a", CertificateShape.Issue("CN=a orders +server", _cluster.Root), Settings);
        await _cluster.StartAsync("b", CertificateShape.Issue("CN=b orders +server", _cluster.Root), Settings);
        await _cluster.CallWorkerAsync();

        await CertifiedCluster.DrainAsync(_cluster.Call(() => CertificateShape.Issue("CN=c orders", _cluster.Root)), "b");
        var registry = _cluster.First.GetRequiredService<WorkerRegistry>();
        await Eventually.True(() => registry.WorkersWithTags("id=b").Single().State == Balancing.RpcEndpointState.Draining, "b is drained");
    }

    [Fact]
    public async Task Key_PastedInPlaceOfAPath_IsNotRepeated()
    {
        foreach (var secret in PastedSecret.All.Values)
        {
            var refusal = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync("", more: ("Certificates:Client:PfxPath", secret.Text)));
            secret.AssertAbsent($"{refusal} {refusal.InnerException}");
        }
    }

    private async Task<IRpcCertificates> LoadAsync(string settings, string environment = "Production", params (string Key, string Value)[] more)
    {
        _cluster.Write("own", CertificateShape.Issue("CN=own", _cluster.Root));
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment, ContentRootPath = _cluster.Folder.Path });
        var all = $"Certificates:Path=own.crt Certificates:KeyPath=own.key Certificates:TrustedCaPath=ca.crt Servers:x:Listen:Address=a:1 Clients:x:Address=a:1 {settings}";
        foreach (var (key, value) in all.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static s => (s.Split('=')[0], s.Split('=')[1])).Concat(more))
        {
            builder.Configuration[$"RpcNet:{key}"] = value;
        }

        builder.Services.AddRpcNet("x");
        builder.Services.AddRpcClient<IGreeter>(name: "x");
        _hosts.Add(builder.Build());
        var certificates = _hosts[^1].Services.GetRequiredService<IRpcCertificates>();
        await certificates.LoadAsync(serves: true, member: false, TestContext.Current.CancellationToken);
        return certificates;
    }
}
