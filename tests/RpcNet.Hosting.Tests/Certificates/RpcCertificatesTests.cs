using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Certificates;

public sealed class RpcCertificatesTests : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();

    // Chains are checked against the real date, so certificates from a fixed date would expire.
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly RpcNetOptions _options = new();
    private readonly Dictionary<string, RpcClientOptions> _clients = [];
    private IReadOnlyList<string> _storeNames = [];
    private RpcCertificates? _certificates;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        if (_certificates is not null)
        {
            await _certificates.DisposeAsync();
        }

        _folder.Dispose();
    }

    [Fact]
    public async Task Production_NothingConfigured_NamesTheKeysAndMakesNothing()
    {
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(member: true));
        Assert.Equal(2, e.Problems.Count);
        Assert.Contains("RpcNet:Certificates:Path", e.Problems[0]);
        Assert.Contains("RpcNet:Certificates:Subject", e.Problems[0]);
        Assert.Contains("RpcNet:Certificates:Cluster:TrustedCaPath", e.Problems[1]);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task Production_ClientAlone_NeedsNothing()
    {
        var certificates = await LoadAsync(serves: false);
        Assert.Null(certificates.ClientIdentity);
    }

    [Fact]
    public async Task Development_NothingConfigured_MakesAndUsesThem()
    {
        var certificates = await LoadAsync(member: true, environment: "Development");
        Assert.NotNull(certificates.GetServerIdentity(null));
        Assert.NotNull(certificates.ClusterIdentity);
        Assert.Null(certificates.ValidateMember(new PeerCertificateContext(certificates.ClusterIdentity.Certificate, [], null, null)));
    }

    [Fact]
    public async Task Production_DevelopmentCertificateNamedByPath_IsRefused()
    {
        var made = new DevelopmentCertificates(_folder.Path, _time, _log);
        await made.EnsureAsync(Token);
        (_options.Certificates.Path, _options.Certificates.KeyPath) = (made.CertificatePath, made.KeyPath);
        Assert.Contains("development certificate", (await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync())).Message);
    }

    [Fact]
    public async Task Production_FilesReplacedWithDevelopmentCertificates_AreRefused()
    {
        UsePem(PemFiles.Both);
        var certificates = await LoadAsync();
        var made = new DevelopmentCertificates(_folder.File("development"), _time, _log);
        await made.EnsureAsync(Token);
        File.Copy(made.CertificatePath, _folder.File("cert.pem"), overwrite: true);
        File.Copy(made.KeyPath, _folder.File("key.pem"), overwrite: true);

        await AdvanceUntilAsync(() => _log.Has(2011) || _log.Has(2012), TimeSpan.FromSeconds(5));

        Assert.Equal("CN=both", certificates.GetServerIdentity(null)!.Certificate.Subject);
    }

    [Fact]
    public async Task Pem_Good_IsUsedForServersClientsAndMembers()
    {
        UsePem(PemFiles.Both);
        PemFiles.WriteAuthority(_folder.File("ca.pem"));
        _options.Certificates.TrustedCaPath = _options.Certificates.Cluster.TrustedCaPath = "ca.pem";
        var certificates = await LoadAsync(member: true);
        Assert.Equal("CN=both", certificates.GetServerIdentity("any")!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.ClientIdentity!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.ClusterIdentity!.Certificate.Subject);
        var client = TestCertificates.Shared.Client.Certificate;
        Assert.Null(certificates.ValidateClient!(new PeerCertificateContext(client, [], null, null)));
        var stranger = TestCertificates.Shared.UntrustedClient.Certificate;
        Assert.NotNull(certificates.ValidateClient!(new PeerCertificateContext(stranger, [], null, null)));
        Assert.NotNull(certificates.ValidateMember(new PeerCertificateContext(stranger, [], null, null)));
    }

    [Fact]
    public async Task Names_PickByServerName()
    {
        UsePem(PemFiles.Both);
        PemFiles.WriteCertificate(_folder.File("other.pem"), TestCertificates.Shared.OtherServer);
        PemFiles.WriteKey(_folder.File("other.key"), TestCertificates.Shared.OtherServer);
        _options.Certificates.Names["other.test"] = new RpcNetIdentityOptions { Path = "other.pem", KeyPath = "other.key" };
        var certificates = await LoadAsync();
        Assert.Equal("CN=other.test", certificates.GetServerIdentity("OTHER.test")!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.GetServerIdentity("else.test")!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.GetServerIdentity(null)!.Certificate.Subject);
    }

    [Fact]
    public async Task Pfx_Good_IsUsed()
    {
        await File.WriteAllBytesAsync(_folder.File("id.pfx"), PemFiles.Both.Certificate.Export(X509ContentType.Pkcs12, "pw"), Token);
        (_options.Certificates.Path, _options.Certificates.Password) = ("id.pfx", "pw");
        Assert.Equal("CN=both", (await LoadAsync()).GetServerIdentity(null)!.Certificate.Subject);
    }

    [Fact]
    public async Task Pem_EncryptedKey_IsReadWithItsPassword()
    {
        UsePem(PemFiles.Both);
        PemFiles.WriteKey(_folder.File("key.pem"), PemFiles.Both, "pw");
        _options.Certificates.Password = "pw";
        Assert.Equal("CN=both", (await LoadAsync()).GetServerIdentity(null)!.Certificate.Subject);
    }

    [Fact]
    public async Task Files_Unusable_AreEachNamedWithTheRemedy()
    {
        UsePem(PemFiles.Both);
        await ProblemAsync("RpcNet:Certificates:Path = 'no.pem': there is no file", c => c.Path = "no.pem");
        await ProblemAsync("RpcNet:Certificates:KeyPath = 'no.pem': there is no file", c => c.KeyPath = "no.pem");
        PemFiles.WriteKey(_folder.File("wrong.key"), TestCertificates.Shared.Server);
        await ProblemAsync("RpcNet:Certificates:KeyPath = 'wrong.key': the private key does not belong to the certificate RpcNet:Certificates:Path = 'cert.pem'", c => c.KeyPath = "wrong.key");
        await ProblemAsync("RpcNet:Certificates:KeyPath = 'cert.pem': the file holds no private key", c => c.KeyPath = "cert.pem");
        await ProblemAsync("RpcNet:Certificates:Path = 'cert.pem': the file holds no private key in PEM; set RpcNet:Certificates:KeyPath", c => c.KeyPath = null);
        await File.WriteAllTextAsync(_folder.File("junk.pem"), "junk", Token);
        await ProblemAsync("RpcNet:Certificates:Path = 'junk.pem': the file holds no PEM certificate", c => c.Path = "junk.pem");
        await File.WriteAllBytesAsync(_folder.File("id.pfx"), PemFiles.Both.Certificate.Export(X509ContentType.Pkcs12, "pw"), Token);
        await ProblemAsync("RpcNet:Certificates:Path = 'id.pfx': the PKCS #12 file can't be read; check RpcNet:Certificates:Password", c => (c.Path, c.KeyPath) = ("id.pfx", null));
        await ProblemAsync("RpcNet:Certificates:KeyPath = 'key.pem': RpcNet:Certificates:Path = 'id.pfx' is a PKCS #12 file", c => (c.Path, c.Password) = ("id.pfx", "pw"));
        await ProblemAsync("RpcNet:Certificates:TrustedCaPath = 'junk.pem': the file holds no PEM certificate", c => c.TrustedCaPath = "junk.pem");
        await ProblemAsync("RpcNet:Certificates:Path = '.': ", c => c.Path = ".");
        PemFiles.WriteCertificate(_folder.File("expired.pem"), TestCertificates.Shared.ExpiredServer);
        PemFiles.WriteKey(_folder.File("expired.key"), TestCertificates.Shared.ExpiredServer);
        await ProblemAsync("RpcNet:Certificates:Path = 'expired.pem': the certificate 'CN=localhost' expired on 2001", c => (c.Path, c.KeyPath) = ("expired.pem", "expired.key"));
    }

    [Fact]
    public async Task Member_CertificateWithoutClientUsage_IsRefused()
    {
        UsePem(TestCertificates.Shared.Server);
        PemFiles.WriteAuthority(_folder.File("ca.pem"));
        _options.Certificates.TrustedCaPath = "ca.pem";
        Assert.Contains("lacks the client authentication usage", (await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(member: true))).Message);
    }

    [Fact]
    public async Task Member_TrustingAnIssuingAuthorityAlone_AcceptsWhatItIssuedAndNoImpostor()
    {
        // As ca.crt of cert-manager is where its issuer was given an intermediate without the root.
        UseCompany(CompanyAuthority.Create(), "issuing-ca.crt");
        _options.Certificates.Cluster.TargetHost = "orders";
        var certificates = await LoadAsync(member: true);
        Assert.Null(certificates.ValidateMember(ContextOf(_folder.Path, "leaf.crt")));

        CompanyAuthority.Create().Issue(_folder.File("impostor"), "orders");
        Assert.Contains("isn't trusted", certificates.ValidateMember(ContextOf(_folder.File("impostor"), "tls.crt")));
    }

    [Theory]
    [InlineData("Production", false, "dev-cert.pem", "runs in 'Production'. To develop, set DOTNET_ENVIRONMENT=Development")]
    [InlineData("Staging", true, "dev-cert.pem", "runs in 'Staging'")]
    [InlineData("Development", true, "dev-cert.pem", "this process has configured certificates")]
    [InlineData("Development", false, "dev-cert.pem", "from another folder")]
    [InlineData("Development", false, "tls.crt", "trusts only development certificates")]
    public async Task Peer_WhereOneSideHasDevelopmentCertificates_IsRefusedWithTheRemedy(
        string environment, bool isConfigured, string peerFile, string expected)
    {
        var folder = _folder.File("peer");
        await using var other = Make(new RpcNetOptions { Certificates = { DevelopmentDirectory = folder } }, "Development");
        await other.LoadAsync(serves: true, member: false, Token);
        CompanyAuthority.Create().Issue(folder, "peer");
        if (isConfigured)
        {
            UseCompany(CompanyAuthority.Create(), "ca.crt");
        }

        _options.Certificates.Cluster.TargetHost = isConfigured ? "orders" : null;
        var serves = isConfigured || environment == "Development";
        var certificates = await LoadAsync(serves, member: serves, environment);
        List<PeerCertificateValidator> validators = [certificates.ValidateServer, certificates.GetServerValidator("orders")];
        if (serves)
        {
            validators.AddRange(certificates.ValidateClient!, certificates.ValidateMember);
        }

        Assert.All(validators.Select(validate => validate(ContextOf(folder, peerFile))), complaint =>
        {
            Assert.Contains(expected, complaint);
            Assert.DoesNotContain("Trust this authority", complaint);
        });
    }

    [Fact]
    public async Task Member_FileWithoutTheIntermediate_IsToldWhatIsMissing()
    {
        UseCompany(CompanyAuthority.Create(), "ca.crt");
        _options.Certificates.Path = "leaf.crt";
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(member: true));
        Assert.StartsWith("RpcNet:Certificates:TrustedCaPath = 'ca.crt': with it, the other members would refuse this one", e.Message);
        Assert.Contains("'CN=Company Issuing CA 1', which issued it, is neither trusted nor sent by the peer", e.Message);
    }

    [Fact]
    public async Task Member_TargetHostThatItsCertificateLacks_IsToldTheNamesItHas()
    {
        UseCompany(CompanyAuthority.Create(), "ca.crt");
        _options.Certificates.Cluster.TargetHost = "order";
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(member: true));
        Assert.StartsWith("RpcNet:Certificates:Cluster:TargetHost = 'order': the certificate 'CN=orders' isn't valid for the name 'order', only for orders", e.Message);
    }

    [Fact]
    public async Task Members_WithANameInCommon_RefuseOthersOfTheSameAuthorityInBothDirections()
    {
        var authority = CompanyAuthority.Create();
        UseCompany(authority, "ca.crt");
        _options.Certificates.Cluster.TargetHost = "orders";
        var certificates = await LoadAsync(member: true);
        authority.Issue(_folder.File("billing"), "billing");
        foreach (var target in new[] { null, "orders" })
        {
            Assert.Null(certificates.ValidateMember(ContextOf(_folder.Path, "tls.crt") with { TargetHost = target }));
            Assert.Contains("'orders'", certificates.ValidateMember(ContextOf(_folder.File("billing"), "tls.crt") with { TargetHost = target }));
        }
    }

    [Fact]
    public async Task Development_UsersFolderThatCannotBeWritten_UsesTheContentRootAndWarns()
    {
        await File.WriteAllTextAsync(_folder.File("home"), "a file, no folder", Token);
        _certificates = Make(_options, "Development", _folder.File("home"));
        await _certificates.LoadAsync(serves: true, member: true, Token);
        Assert.NotNull(_certificates.GetServerIdentity(null));
        Assert.True(File.Exists(_folder.File("certs/dev-cert.pem")));
        Assert.Contains(_log.Entries, static e => e.Id.Id == 2015 && e.Text.Contains("Set RpcNet:Certificates:DevelopmentDirectory", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Development_DirectoryConfiguredThatCannotBeWritten_IsAProblem()
    {
        await File.WriteAllTextAsync(_folder.File("home"), "a file, no folder", Token);
        _options.Certificates.DevelopmentDirectory = "home/certs";
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync(environment: "Development"));
        Assert.StartsWith("RpcNet:Certificates:DevelopmentDirectory = 'home/certs': development certificates cannot be made in", e.Message);
    }

    [Fact]
    public async Task Member_Anonymous_IsWarnedOf()
    {
        UsePem(TestCertificates.Shared.Server);
        _options.Certificates.Cluster.AllowAnonymous = true;
        await LoadAsync(member: true);
        Assert.True(_log.Has(2020));
    }

    [Fact]
    public async Task Files_Changed_AreUsedWithinFiveSeconds()
    {
        UsePem(PemFiles.Both);
        var certificates = await LoadAsync();
        UsePem(TestCertificates.Shared.Server);
        await AdvanceUntilAsync(() => certificates.GetServerIdentity(null)!.Certificate.Subject == "CN=localhost", TimeSpan.FromSeconds(5));
        Assert.True(_log.Has(2011));
    }

    [Fact]
    public async Task Files_ChangedForTheWorse_LeaveTheOldOnesInForce()
    {
        UsePem(PemFiles.Both);
        var certificates = await LoadAsync();
        await File.WriteAllTextAsync(_folder.File("cert.pem"), "half a fi", Token);
        await AdvanceUntilAsync(() => _log.Has(2012), TimeSpan.FromSeconds(5));
        Assert.Equal("CN=both", certificates.GetServerIdentity(null)!.Certificate.Subject);
        UsePem(TestCertificates.Shared.Server);
        await AdvanceUntilAsync(() => certificates.GetServerIdentity(null)!.Certificate.Subject == "CN=localhost", TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Certificate_ExpiringSoon_IsWarnedOf()
    {
        UsePem(PemFiles.Both);
        _time.SetUtcNow(new DateTimeOffset(2048, 12, 25, 0, 0, 0, TimeSpan.Zero));
        await LoadAsync();
        Assert.True(_log.Has(2013));
    }

    [Fact]
    public async Task Callback_IsAskedAtTheStartAndAgain()
    {
        var given = PemFiles.Both;
        _options.Certificates.UseCallback(_ => new(given));
        var certificates = await LoadAsync();
        Assert.Equal("CN=both", certificates.GetServerIdentity(null)!.Certificate.Subject);
        given = TestCertificates.Shared.Server;
        await AdvanceUntilAsync(() => certificates.GetServerIdentity(null)!.Certificate.Subject == "CN=localhost", TimeSpan.FromSeconds(5));
        _options.Certificates.UseCallback(_ => throw new InvalidOperationException("the vault is sealed"));
        await AdvanceUntilAsync(() => _log.Has(2012), TimeSpan.FromSeconds(5));
        Assert.Equal("CN=localhost", certificates.GetServerIdentity(null)!.Certificate.Subject);
    }

    [Fact]
    public async Task Callback_ThatTimesOut_IsAskedAgain()
    {
        _options.Certificates.UseCallback(_ => new(PemFiles.Both));
        var certificates = await LoadAsync();

        _options.Certificates.UseCallback(_ => throw new TaskCanceledException("the vault is slow"));
        await AdvanceUntilAsync(() => _log.Has(2012), TimeSpan.FromSeconds(5));

        _options.Certificates.UseCallback(_ => new(TestCertificates.Shared.Server));
        await AdvanceUntilAsync(() => certificates.GetServerIdentity(null)!.Certificate.Subject == "CN=localhost", TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task FirstAuthority_AddedToARunningServer_AsksForARestart()
    {
        UsePem(PemFiles.Both);
        var certificates = await LoadAsync();
        PemFiles.WriteAuthority(_folder.File("ca.pem"));
        Assert.Empty(await certificates.ReplaceAsync(_options, _clients, Token));
        Assert.False(_log.Has(2026));

        _options.Certificates.TrustedCaPath = "ca.pem";
        Assert.Empty(await certificates.ReplaceAsync(_options, _clients, Token));

        Assert.True(_log.Has(2026));
    }

    [Fact]
    public async Task Callback_Fails_IsAProblem()
    {
        _options.Certificates.UseCallback(_ => throw new InvalidOperationException("the vault is sealed"));
        _options.Certificates.Names["partner"] = new RpcNetIdentityOptions().UseCallback(_ => new(TestCertificates.Shared.ExpiredClient));
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync());
        Assert.Equal("RpcNet:Certificates: the callback given to UseCallback failed (the vault is sealed); check the source that it reads.", e.Problems[0]);
        Assert.StartsWith("RpcNet:Certificates:Names:partner (UseCallback): the certificate 'CN=client' expired on", e.Problems[1]);
    }

    [Fact]
    public async Task Store_ByThumbprintOrSubject_IsUsedAndARenewedOneIsFound()
    {
        var name = $"rpcnet-test-{Guid.NewGuid():N}";
        using var store = new X509Store(name, StoreLocation.CurrentUser);
        store.Open(OpenFlags.ReadWrite);
        try
        {
            var older = TestCertificates.Shared.OtherServer.Certificate;
            store.Add(PemFiles.Both.Certificate);
            store.Add(older);
            _storeNames = ["there-is-no-such-store", name];
            _options.Certificates.Subject = "localhost";
            _options.Certificates.Client = "both";
            _options.Certificates.Names["both"] = new RpcNetIdentityOptions { Thumbprint = PemFiles.Both.Certificate.Thumbprint };
            var missing = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync());
            Assert.Equal(
                "RpcNet:Certificates:Subject = 'localhost': the stores of the current user and the machine "
                    + $"(there-is-no-such-store, {name}) have no such certificate; import it, or correct the setting.",
                missing.Message);

            _options.Certificates.Subject = "CN=other.test";
            await _certificates!.DisposeAsync();
            var certificates = await LoadAsync();
            Assert.Equal(older.Thumbprint, certificates.GetServerIdentity(null)!.Certificate.Thumbprint);
            Assert.Equal("CN=both", certificates.ClientIdentity!.Certificate.Subject);
            Assert.NotNull(certificates.GetServerIdentity(null)!.Certificate.GetECDsaPrivateKey());

            store.Remove(older);
            using var renewed = PemFiles.Renewed("other.test");
            store.Add(renewed);
            await AdvanceUntilAsync(() => certificates.GetServerIdentity(null)!.Certificate.Thumbprint == renewed.Thumbprint, TimeSpan.FromSeconds(5));
        }
        finally
        {
            store.RemoveRange(store.Certificates);
        }
    }

    [Fact]
    public async Task Server_Named_HasItsOwnIdentityAndAuthorityOrTheProcesss()
    {
        UsePem(PemFiles.Both);
        PemFiles.WriteAuthority(_folder.File("ca.pem"));
        PemFiles.WriteCertificate(_folder.File("other.pem"), TestCertificates.Shared.OtherServer);
        PemFiles.WriteKey(_folder.File("other.key"), TestCertificates.Shared.OtherServer);
        _options.Certificates.Names["ops"] = new RpcNetIdentityOptions { Path = "other.pem", KeyPath = "other.key", TrustedCaPath = "ca.pem" };
        _options.Servers["internal"] = new RpcNetNamedServerOptions { Certificate = "OPS" };
        _options.Servers["plain"] = new RpcNetNamedServerOptions();
        IRpcCertificates certificates = await LoadAsync();
        Assert.Equal("CN=other.test", certificates.GetServerIdentity(null, "internal")!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.GetServerIdentity(null, "plain")!.Certificate.Subject);
        Assert.Null(certificates.GetClientValidator("plain"));
        var validate = certificates.GetClientValidator("internal")!;
        Assert.Null(validate(new PeerCertificateContext(TestCertificates.Shared.Client.Certificate, [], null, null)));
        Assert.NotNull(validate(new PeerCertificateContext(TestCertificates.Shared.UntrustedClient.Certificate, [], null, null)));
    }

    [Fact]
    public async Task Client_HasItsOwnIdentityAndAuthority()
    {
        UsePem(PemFiles.Both);
        PemFiles.WriteAuthority(_folder.File("ca.pem"));
        PemFiles.WriteCertificate(_folder.File("client.pem"), TestCertificates.Shared.Client);
        PemFiles.WriteKey(_folder.File("client.key"), TestCertificates.Shared.Client);
        _options.Certificates.Names["partner"] = new RpcNetIdentityOptions { Path = "client.pem", KeyPath = "client.key", TrustedCaPath = "ca.pem" };
        _clients["special"] = new RpcClientOptions { Target = "a:1", Certificate = "partner" };
        IRpcCertificates certificates = await LoadAsync();
        Assert.Equal("CN=client", certificates.GetClientIdentity("special")!.Certificate.Subject);
        Assert.Equal("CN=both", certificates.GetClientIdentity("other")!.Certificate.Subject);
        var server = new PeerCertificateContext(TestCertificates.Shared.Server.Certificate, [], "localhost", null);
        Assert.Null(certificates.GetServerValidator("special")(server));
        Assert.NotNull(certificates.GetServerValidator("other")(server));
    }

    /// <summary>Moves the clock on until the condition holds, at most by the limit; the reload runs on the pool.</summary>
    private async Task AdvanceUntilAsync(Func<bool> condition, TimeSpan limit)
    {
        var step = RpcCertificates.ReloadInterval;
        for (var passed = TimeSpan.Zero; passed + step <= limit && !condition(); passed += step)
        {
            _time.Advance(step);
            using var wait = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            while (!condition() && !wait.IsCancellationRequested)
            {
                await Task.Delay(5, CancellationToken.None);
            }
        }

        Assert.True(condition());
    }

    private void UsePem(TlsIdentity identity)
    {
        PemFiles.WriteKey(_folder.File("key.pem"), identity);
        PemFiles.WriteCertificate(_folder.File("cert.pem"), identity);
        (_options.Certificates.Path, _options.Certificates.KeyPath) = ("cert.pem", "key.pem");
    }

    private async Task ProblemAsync(string expected, Action<RpcNetCertificateOptions> spoil)
    {
        var options = new RpcNetOptions { Certificates = { Path = "cert.pem", KeyPath = "key.pem" } };
        spoil(options.Certificates);
        await using var certificates = Make(options, "Production");
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => certificates.LoadAsync(serves: true, member: false, Token).AsTask());
        Assert.StartsWith(expected, Assert.Single(e.Problems));
    }

    private void UseCompany(CompanyAuthority authority, string trusted)
    {
        authority.Issue(_folder.Path, "orders");
        (_options.Certificates.Path, _options.Certificates.KeyPath, _options.Certificates.TrustedCaPath) = ("tls.crt", "tls.key", trusted);
    }

    private static PeerCertificateContext ContextOf(string folder, string file)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(Path.Combine(folder, file));
        return new PeerCertificateContext(chain[0], [.. chain.Skip(1)], TargetHost: null, RemoteEndPoint: null);
    }

    private async Task<RpcCertificates> LoadAsync(bool serves = true, bool member = false, string environment = "Production")
    {
        _certificates = Make(_options, environment);
        await _certificates.LoadAsync(serves, member, Token);
        return _certificates;
    }

    private RpcCertificates Make(RpcNetOptions options, string environment, string? userFolder = null) => new(
        new RpcNetSettings(() => options, name => _clients[name], RegistrationOf(_clients.Keys)),
        new HostingEnvironment { EnvironmentName = environment, ContentRootPath = _folder.Path, ApplicationName = "test" },
        _time,
        _log)
    {
        UserFolder = userFolder ?? _folder.File("home"),
        StoreNames = _storeNames,
    };

    private static RpcNetRegistration RegistrationOf(IEnumerable<string> clients)
    {
        var registration = new RpcNetRegistration();
        registration.Clients.AddRange(clients.Select(static c => new ClientRegistration(c, typeof(IGreeter))));
        return registration;
    }
}
