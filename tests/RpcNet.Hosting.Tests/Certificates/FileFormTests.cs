using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Input;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>Certificate files as tools and editors write them, in the places where deployments put them.</summary>
public sealed class FileFormTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly CompanyAuthority _authority = CompanyAuthority.Create();
    private readonly RpcNetOptions _options = new() { Certificates = { Path = "tls.crt", KeyPath = "tls.key" } };
    private readonly X509Certificate2 _leaf;

    public FileFormTests()
    {
        _authority.Issue(_folder.Path, "orders");
        _leaf = X509Certificate2.CreateFromPemFile(_folder.File("tls.crt"), _folder.File("tls.key"));
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Pem_AnyEncodingAndOrder_GivesTheSameIdentity()
    {
        var key = File.ReadAllText(_folder.File("tls.key")).Trim();
        for (var seed = 0; seed < 32; seed++)
        {
            var random = new Random(seed);
            string[] blocks = [_leaf.ExportCertificatePem(), _authority.Issuer.ExportCertificatePem(), _authority.Root.ExportCertificatePem(), key];
            random.Shuffle(blocks);
            var encodings = random.GetItems([Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.Latin1], blocks.Length);
            var (between, lineEnd) = (random.GetItems(["", "\n", "\nsubject=Müller\n", "Bag Attributes\n", "# next\n"], 1)[0], random.GetItems(["\n", "\r\n", "\n  "], 1)[0]);
            File.WriteAllBytes(_folder.File("all.pem"), [.. encodings.SelectMany((e, i) => e.GetPreamble().Concat(e.GetBytes((blocks[i] + between).ReplaceLineEndings(lineEnd))))]);

            var identity = new IdentityFiles(new RpcNetIdentityOptions { Path = "all.pem" }, "Key", _folder.Path).Load();

            Assert.Equal((seed, _leaf.Thumbprint, _authority.Issuer.Thumbprint), (seed, identity.Certificate.Thumbprint, Assert.Single(identity.Intermediates).Thumbprint));
            Assert.Equal(3, CertificateFiles.LoadAuthorities("all.pem", "Key", _folder.Path, _time.GetUtcNow()).Count);
        }
    }

    [Fact]
    public void Authority_CommentedOut_IsNotTrusted()
    {
        var old = _authority.Issuer.ExportCertificatePem().Split('\n').Select(static line => $"# {line}");
        File.WriteAllLines(_folder.File("all.pem"), [.. old, _authority.Root.ExportCertificatePem()]);

        var authorities = CertificateFiles.LoadAuthorities("all.pem", "Key", _folder.Path, _time.GetUtcNow());

        Assert.Equal(_authority.Root.Thumbprint, Assert.Single(authorities).Thumbprint);
    }

    [Fact]
    public void Certificate_BesideASigningRequest_IsRead()
    {
        var text = PemEncoding.WriteString("CERTIFICATE REQUEST", [1, 2, 3]) + _leaf.ExportCertificatePem();

        Assert.Equal(_leaf, Assert.Single(new CertificateFile(Encoding.UTF8.GetBytes(text)).LoadCertificates()));
    }

    [Fact]
    public void Der_WithEncryptedKey_IsRead()
    {
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
        File.WriteAllBytes(_folder.File("tls.crt"), _leaf.RawData);
        File.WriteAllText(_folder.File("tls.key"), _leaf.GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem("pw", encryption));
        _options.Certificates.Password = "pw\r\n";

        Assert.Equal(_leaf.Thumbprint, new IdentityFiles(_options.Certificates, "Key", _folder.Path).Load().Certificate.Thumbprint);
    }

    [Theory]
    [InlineData("cut off", "is incomplete or damaged")]
    [InlineData("not base64", "is incomplete or damaged")]
    [InlineData("PKCS #7", "openssl pkcs7 -print_certs")]
    public void Authorities_WithAnUnreadableBlock_AreRefused(string mistake, string cause)
    {
        var pem = _authority.Issuer.ExportCertificatePem();
        var unreadable = mistake switch
        {
            "cut off" => pem[..200],
            "not base64" => pem.Insert(200, "!"),
            _ => new X509Certificate2Collection(_authority.Issuer).ExportPkcs7Pem(),
        };
        File.WriteAllLines(_folder.File("all.pem"), [_authority.Root.ExportCertificatePem(), unreadable, _leaf.ExportCertificatePem()]);

        var error = Assert.Throws<RpcNetStartupException>(
            () => CertificateFiles.LoadAuthorities("all.pem", "Key", _folder.Path, _time.GetUtcNow()));

        Assert.Contains(cause, error.Message);
    }

    [Theory]
    [InlineData("Ed25519", "of the type Ed25519")]
    [InlineData("PKCS #1", "openssl pkcs8 -topk8")]
    [InlineData("PKCS #7", "openssl pkcs7 -print_certs")]
    [InlineData("DER key", "no private key in PEM")]
    [InlineData("password", "isn't encrypted, but Key:Password is set")]
    [InlineData("password for PKCS #12", "isn't encrypted, but Key:Password is set")]
    [InlineData("swapped", "only a private key")]
    [InlineData("folder", "is a folder")]
    public void Unusable_NamesTheCause(string mistake, string cause)
    {
        var options = _options.Certificates;
        switch (mistake)
        {
            case "Ed25519":
                var request = new CertificateRequest(new X500DistinguishedName("CN=ed"), new PublicKey(new Oid("1.3.101.112"), null, new AsnEncodedData(new byte[32])), HashAlgorithmName.SHA256);
                var signer = X509SignatureGenerator.CreateForECDsa(_leaf.GetECDsaPrivateKey()!);
                File.WriteAllText(_folder.File("tls.crt"), request.Create(_leaf.SubjectName, signer, _leaf.NotBefore, _leaf.NotAfter, [1]).ExportCertificatePem());
                break;
            case "PKCS #1":
                File.WriteAllText(_folder.File("tls.key"), PemEncoding.WriteString("RSA PRIVATE KEY", new byte[64]).Replace("-----\nAAAA", "-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA"));
                options.Password = "pw";
                break;
            case "PKCS #7":
                File.WriteAllBytes(_folder.File("tls.crt"), new X509Certificate2Collection(_leaf).Export(X509ContentType.Pkcs7)!);
                break;
            case "DER key":
                File.WriteAllBytes(_folder.File("tls.key"), _leaf.GetECDsaPrivateKey()!.ExportPkcs8PrivateKey());
                break;
            case "password":
                options.Password = "pw";
                break;
            case "password for PKCS #12":
                File.WriteAllBytes(_folder.File("tls.crt"), _leaf.Export(X509ContentType.Pkcs12));
                (options.KeyPath, options.Password) = (null, "pw");
                break;
            default:
                options.Path = mistake == "swapped" ? "tls.key" : ".";
                break;
        }

        Assert.Contains(cause, Assert.Throws<RpcNetStartupException>(new IdentityFiles(options, "Key", _folder.Path).Load).Message);
    }

    [Fact]
    public async Task Directory_WithTrustedCaPath_UsesBoth()
    {
        PemFiles.WriteAuthority(_folder.File("other.pem"));
        _options.Certificates = new() { Directory = ".", TrustedCaPath = "other.pem" };

        await using var certificates = await LoadAsync(serves: true);

        Assert.Equal(_leaf.Thumbprint, certificates.GetServerIdentity(null)!.Certificate.Thumbprint);
        Assert.Null(certificates.ValidateClient!(new(PemFiles.Both.Certificate, [], null, null)));
        Assert.NotNull(certificates.ValidateClient(new(_leaf, [_authority.Issuer], null, null)));
    }

    [Fact]
    public async Task Renewal_BehindLinkedFolder_IsNoticed()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Links need a privilege on Windows.");
        var live = Directory.CreateDirectory(_folder.File("acme/live/orders")).FullName;
        Directory.CreateSymbolicLink(_folder.File("certs"), live);
        Renew("1");
        _options.Certificates = new() { Directory = "certs" };
        await using var certificates = await LoadAsync(serves: true);
        var before = certificates.GetServerIdentity(null)!.Certificate.Thumbprint;

        Renew("2");
        _time.Advance(RpcCertificates.ReloadInterval);

        await Eventually.True(() => certificates.GetServerIdentity(null)!.Certificate.Thumbprint != before, "the renewed certificate is used");

        void Renew(string version)
        {
            _authority.Issue(Directory.CreateDirectory(_folder.File($"acme/archive/{version}")).FullName, "orders");
            File.WriteAllText(Path.Combine(live, "ca.crt"), _authority.Root.ExportCertificatePem());
            File.SetLastWriteTimeUtc(Path.Combine(live, "ca.crt"), DateTime.UnixEpoch);
            foreach (var name in new[] { "tls.crt", "tls.key" })
            {
                File.Delete(Path.Combine(live, name));
                File.CreateSymbolicLink(Path.Combine(live, name), $"../../archive/{version}/{name}");
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Certificate_WithoutClientUsage_IsReportedWhereTheProcessCalls(bool serves)
    {
        PemFiles.WriteCertificate(_folder.File("tls.crt"), TestCertificates.Shared.Server);
        PemFiles.WriteKey(_folder.File("tls.key"), TestCertificates.Shared.Server);

        await using var certificates = await LoadAsync(serves);

        Assert.Equal(!serves, _log.Has(2035));
    }

    private async Task<RpcCertificates> LoadAsync(bool serves)
    {
        var registration = new RpcNetRegistration { HasServer = serves };
        var environment = new HostingEnvironment { EnvironmentName = "Production", ContentRootPath = _folder.Path };
        new CertificateDefaults(registration, environment, _time).PostConfigure(null, _options);
        var certificates = new RpcCertificates(new RpcNetSettings(() => _options, _ => new(), registration), environment, _time, _log);
        await certificates.LoadAsync(serves, member: false, TestContext.Current.CancellationToken);
        return certificates;
    }
}
