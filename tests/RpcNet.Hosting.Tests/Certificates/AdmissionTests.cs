using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>Whose certificate is that of a member, and what is said to the others.</summary>
public sealed class AdmissionTests : IAsyncDisposable
{
    private const string Node = "spiffe://rpcnet/member/a";

    private readonly TempFolder _folder = new();
    private readonly Identities _identities = new();
    private readonly LogCollector _log = new();
    private readonly FakeTimeProvider _time = new(Identities.Now);
    private RpcCertificates? _certificates;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        if (_certificates is not null)
        {
            await _certificates.DisposeAsync();
        }

        _identities.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("wrong authority", "isn't trusted")]
    [InlineData("expired", "isn't trusted")]
    [InlineData("not yet valid", "isn't trusted")]
    [InlineData("usage missing", "isn't trusted")]
    [InlineData("revoked", "has been revoked")]
    [InlineData("other cluster", "is for the cluster 'billing', and this is 'rpcnet'")]
    [InlineData("no node", "names no node, so it may be that of another service")]
    public async Task Certificate_OfNoMember_IsRefusedWhicheverSideConnects(string flaw, string reason)
    {
        using var others = new Identities();
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://rpcnet/member/local"));
        foreach (var isServer in new[] { true, false })
        {
            var peer = flaw switch
            {
                "wrong authority" => others.Issue(Node),
                "expired" => _identities.Issue(Node, from: -30, until: -1),
                "not yet valid" => _identities.Issue(Node, from: 1),
                "usage missing" => _identities.Issue(Node, server: !isServer, client: isServer),
                "other cluster" => _identities.Issue("spiffe://billing/member/a"),
                "no node" => _identities.Issue(uri: null),
                _ => _identities.Issue(Node),
            };
            _identities.Revoke(_folder.File("certs/ca.crl"), certificates: flaw == "revoked" ? [peer.Certificate] : []);
            var certificates = await LoadAsync();
            Assert.Contains(reason, certificates.ValidateMember(Context(peer, isServer)));
            Assert.Null(certificates.ValidateMember(Context(_identities.Issue(Node), isServer)));
        }
    }

    [Theory]
    [InlineData("Production")]
    [InlineData("Development")]
    public async Task Member_WithoutAStatedMembership_DoesNotStart(string environment)
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(null, ["orders", "orders.default.svc"]));

        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(static o => o.Certificates.Directory = "certs", environment));

        Assert.StartsWith("RpcNet:Certificates:Cluster:TargetHost = '': ", e.Message);
        Assert.Contains("this one is for orders, orders.default.svc", e.Message);
    }

    [Fact]
    public async Task Authority_OfMembersAlone_AdmitsAllThatItIssued()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(null, ["a.company.test"]));
        var certificates = await LoadAsync(static o => o.Certificates.Cluster.TrustedCaPath = "certs/ca.crt");
        Assert.Null(certificates.ValidateMember(Context(_identities.Issue(null, ["b.company.test"]), isServer: true)));
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public async Task Worker_WithTheCertificateOfAnotherNode_IsNotCalled(string expected, bool isAccepted)
    {
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://rpcnet/member/local"));
        var certificates = await LoadAsync();
        foreach (var isReported in new[] { true, false })
        {
            foreach (var host in new[] { "10.0.0.1", "director.example" })
            {
                var peer = Context(_identities.Issue(Node), isServer: true) with { TargetHost = host, TargetId = expected };
                Assert.Equal(
                    isAccepted ? null : "the certificate 'CN=peer' is that of node 'a', and 'b' was expected",
                    certificates.GetWorkerValidator(null, isReported)(peer));
            }
        }
    }

    [Fact]
    public async Task Worker_ReportedByADirectorOfAnotherCluster_IsAccepted()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(null, ["orders"]));
        var certificates = await LoadAsync(static o => o.Certificates.Cluster.TargetHost = "orders");
        var billing = Context(_identities.Issue("spiffe://billing/member/a"), isServer: true);
        Assert.Null(certificates.GetWorkerValidator("IBilling", isReported: true)(billing));
        Assert.NotNull(certificates.GetWorkerValidator(null, isReported: false)(billing));
    }

    [Fact]
    public async Task Node_TakesItsIdAndClusterFromTheCertificate()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://orders/member/orders-1"));
        RpcNetOptions? used = null;
        await LoadAsync(o => used = o);
        Assert.Equal(("orders-1", "orders"), (used!.Cluster.NodeId, used.Cluster.ClusterName));
    }

    [Fact]
    public async Task Node_WithAnotherIdThanItsCertificates_DoesNotStart()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(Node));
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(static o => o.Cluster.NodeId = "b"));
        Assert.Equal("RpcNet:Cluster:NodeId = 'b': the certificate 'CN=peer' is that of node 'a'. Set the same id, or use a certificate for this node.", e.Message);
    }

    [Fact]
    public async Task Node_OfAnotherClusterThanItsCertificates_DoesNotStart()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(Node));
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(static o => o.Cluster.ClusterName = "orders"));
        Assert.Equal(
            "RpcNet:Cluster:ClusterName = 'orders': the certificate 'CN=peer' is for the cluster 'rpcnet'. Remove the setting, or use a certificate for this cluster.",
            e.Message);
    }

    [Fact]
    public async Task Folder_IsUsedByDefaultOutsideDevelopmentAndWhereItIsSetEverywhere()
    {
        _identities.Write(_folder.File("certs"), _identities.Issue(Node));
        _identities.Write(_folder.File("other"), _identities.Issue("spiffe://rpcnet/member/other"));
        Assert.Equal("CN=peer", (await LoadAsync()).ClusterIdentity!.Certificate.Subject);
        Assert.Equal("CN=RpcNet development", (await LoadAsync(environment: "Development")).ClusterIdentity!.Certificate.Subject);
        RpcNetOptions? used = null;
        await LoadAsync(
            o =>
            {
                used = o;
                o.Certificates.Directory = "other";
            },
            "Development");
        Assert.Equal("other", used!.Cluster.NodeId);
    }

    [Fact]
    public async Task Folder_ConfiguredAndEmpty_IsNamed()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(static o => o.Certificates.Directory = "none"));
        Assert.Contains(e.Problems, static p => p.StartsWith($"RpcNet:Certificates:Path = '{Path.Combine("none", "tls.crt")}': there is no file", StringComparison.Ordinal));
    }

    [Fact]
    public async Task RevocationList_Replaced_IsUsedAndAnUnusableOneIsNot()
    {
        var stolen = _identities.Issue(Node);
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://rpcnet/member/local"));
        _identities.Revoke(_folder.File("certs/ca.crl"));
        var certificates = await LoadAsync();
        var changes = 0;
        certificates.Changed += () =>
        {
            Interlocked.Increment(ref changes);
            return Task.CompletedTask;
        };
        Assert.Null(certificates.ValidateMember(Context(stolen, isServer: false)));

        _identities.Revoke(_folder.File("certs/ca.crl"), validDays: 10, stolen.Certificate);
        await AdvanceUntilAsync(() => Volatile.Read(ref changes) == 1, "the list is read again");
        Assert.Contains("has been revoked", certificates.ValidateMember(Context(stolen, isServer: false)));

        await File.WriteAllTextAsync(_folder.File("certs/ca.crl"), "half a fi", Token);
        await AdvanceUntilAsync(() => _log.Has(2012), "the unusable list is reported");
        Assert.Contains("has been revoked", certificates.ValidateMember(Context(stolen, isServer: false)));
    }

    [Theory]
    [InlineData("tls.key")]
    [InlineData("tls.crt")]
    [InlineData("ca.crt")]
    public async Task RevocationList_ReplacedWhileAnotherFileIsUnusable_IsUsed(string file)
    {
        var stolen = _identities.Issue(Node);
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://rpcnet/member/local"));
        _identities.Revoke(_folder.File("certs/ca.crl"));
        var certificates = await LoadAsync();

        await File.WriteAllTextAsync(_folder.File($"certs/{file}"), "half a fi", Token);
        _identities.Revoke(_folder.File("certs/ca.crl"), validDays: 10, stolen.Certificate);
        await AdvanceUntilAsync(() => _log.Has(2012), "the unusable file is reported");

        Assert.Contains("has been revoked", certificates.ValidateMember(Context(stolen, isServer: false)));
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "shared.example")]
    public async Task Reload_OfSettingsThatNeedARestart_MakesNoCallerAMember(bool allowsAnonymous, string? targetHost)
    {
        var caller = _identities.Issue(uri: null, ["shared.example"]);
        _identities.Write(_folder.File("certs"), _identities.Issue(uri: null, ["members.example", "shared.example"]));
        var certificates = await LoadAsync(static o => o.Certificates.Cluster.TargetHost = "members.example");
        var changed = new RpcNetOptions();
        changed.Certificates.Path = "certs/tls.crt";
        changed.Certificates.KeyPath = "certs/tls.key";
        changed.Certificates.TrustedCaPath = "certs/ca.crt";
        changed.Certificates.Cluster.AllowAnonymous = allowsAnonymous;
        changed.Certificates.Cluster.TargetHost = targetHost;

        Assert.Empty(await certificates.ReplaceAsync(changed, new Dictionary<string, RpcClientOptions>(), Token));

        Assert.NotNull(certificates.ValidateMember(Context(caller, isServer: false)));
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task RevocationList_ThatExpiresWhileInUse_StaysInUseAndIsReported()
    {
        var stolen = _identities.Issue(Node);
        _identities.Write(_folder.File("certs"), _identities.Issue("spiffe://rpcnet/member/local"));
        _identities.Revoke(_folder.File("certs/ca.crl"), validDays: 1, stolen.Certificate);
        var certificates = await LoadAsync();
        _time.Advance(TimeSpan.FromDays(1));
        await AdvanceUntilAsync(() => _log.Has(2012), "the expired list is reported");
        Assert.Contains("has been revoked", certificates.ValidateMember(Context(stolen, isServer: false)));
    }

    private static PeerCertificateContext Context(TlsIdentity peer, bool isServer) => new(peer.Certificate, peer.Intermediates, isServer ? "10.0.0.1" : null, null);

    /// <summary>Lets the files be looked at until the condition holds; the reload runs on the pool.</summary>
    private Task AdvanceUntilAsync(Func<bool> condition, string what) => Eventually.True(
        () =>
        {
            _time.Advance(RpcCertificates.ReloadInterval);
            return condition();
        },
        what);

    private async Task<RpcCertificates> LoadAsync(Action<RpcNetOptions>? configure = null, string environment = "Production")
    {
        if (_certificates is not null)
        {
            await _certificates.DisposeAsync();
        }

        var host = new HostingEnvironment { EnvironmentName = environment, ContentRootPath = _folder.Path, ApplicationName = "test" };
        var registration = new RpcNetRegistration { HasCluster = true };
        var options = new RpcNetOptions { Listen = { Address = "127.0.0.1:61000" } };
        configure?.Invoke(options);
        new CertificateDefaults(registration, host, _time).PostConfigure(null, options);
        _certificates = new RpcCertificates(new RpcNetSettings(() => options, _ => new(), registration), host, _time, _log) { UserFolder = _folder.File("home") };
        await _certificates.LoadAsync(serves: true, member: true, Token);
        return _certificates;
    }
}
