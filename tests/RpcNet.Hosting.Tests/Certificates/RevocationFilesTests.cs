using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>A ca.crl counts without a setting, however the certificates beside it are configured.</summary>
public sealed class RevocationFilesTests : IAsyncDisposable
{
    private const string Revoked = "has been revoked";

    private readonly TempFolder _folder = new();
    private readonly Identities _identities = new();
    private readonly LogCollector _log = new();
    private readonly FakeTimeProvider _time = new(Identities.Now);
    private readonly TlsIdentity _own;
    private readonly TlsIdentity _stolen;
    private RpcCertificates? _certificates;

    public RevocationFilesTests()
    {
        _own = _identities.Issue("spiffe://rpcnet/member/a");
        _stolen = _identities.Issue("spiffe://rpcnet/member/b");
        _identities.Write(_folder.File("tls"), _own);
        _identities.Write(_folder.File("other"), _own);
    }

    public static MatrixTheoryData<string, bool> Layouts => new(
        ["folder", "path", "path, authority elsewhere", "authority alone", "named", "cluster", "callback", "another list"], [false, true]);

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
    [MemberData(nameof(Layouts))]
    public async Task List_BesideTheCertificates_IsRead(string layout, bool appearsLater)
    {
        if (appearsLater)
        {
            await LoadAsync(layout);
            Assert.Null(Judge());
        }

        _identities.Revoke(_folder.File("tls/ca.crl"), certificates: _stolen.Certificate);
        await (appearsLater ? AdvanceUntilAsync(() => Judge() is not null) : LoadAsync(layout));

        Assert.Contains(Revoked, Judge());
    }

    [Fact]
    public async Task List_Deleted_StaysInUse()
    {
        _identities.Revoke(_folder.File("tls/ca.crl"), certificates: _stolen.Certificate);
        await LoadAsync("path");

        File.Delete(_folder.File("tls/ca.crl"));
        await AdvanceUntilAsync(() => _log.Has(2012));

        Assert.Contains(Revoked, Judge());
    }

    [Fact]
    public async Task List_BesideAnUnusableOne_IsRead()
    {
        await LoadAsync("another list");

        await File.WriteAllTextAsync(_folder.File("company.crl"), "half a fi", TestContext.Current.CancellationToken);
        _identities.Revoke(_folder.File("tls/ca.crl"), certificates: _stolen.Certificate);

        await AdvanceUntilAsync(() => Judge() is not null && _log.Has(2012));
    }

    [Fact]
    public async Task List_OfAnotherAuthority_StopsTheStartUnlessThatIsTheFolders()
    {
        using var strangers = new Identities();
        strangers.Revoke(_folder.File("tls/ca.crl"));
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => LoadAsync("authority alone"));
        Assert.Contains("ca.crl': no authority that this process trusts has signed", e.Message);

        File.Move(_folder.File("tls/ca.crt"), _folder.File("tls/partner.crt"));
        strangers.Write(_folder.File("tls"), _own);
        await LoadAsync("partner");
        Assert.Null(Judge());
    }

    private string? Judge()
    {
        var peer = new PeerCertificateContext(_stolen.Certificate, [], "localhost", null);
        return _certificates!.GetWorkerValidator("IOrders", isReported: true)(peer);
    }

    private Task AdvanceUntilAsync(Func<bool> condition) => Eventually.True(() =>
    {
        _time.Advance(RpcCertificates.ReloadInterval);
        return condition();
    });

    private async Task LoadAsync(string layout)
    {
        _identities.Revoke(_folder.File("company.crl"));
        var options = new RpcNetOptions
        {
            Certificates = layout switch
            {
                "folder" => new() { Directory = "tls" },
                "path" => new() { Path = "tls/tls.crt", KeyPath = "tls/tls.key", TrustedCaPath = "tls/ca.crt" },
                "path, authority elsewhere" => new() { Path = "tls/tls.crt", KeyPath = "tls/tls.key", TrustedCaPath = "other/ca.crt" },
                "named" => new() { TrustedCaPath = "other/ca.crt", Names = { ["partner"] = new() { TrustedCaPath = "tls/ca.crt" } } },
                "cluster" => new() { TrustedCaPath = "other/ca.crt", Cluster = { TrustedCaPath = "tls/ca.crt" } },
                "another list" => new() { TrustedCaPath = "tls/ca.crt", RevocationListPath = "company.crl" },
                "partner" => new() { TrustedCaPath = "tls/partner.crt" },
                _ => new() { TrustedCaPath = "tls/ca.crt" },
            },
        };
        if (layout == "callback")
        {
            options.Certificates.UseCallback(_ => new(_own));
        }

        var host = new HostingEnvironment { EnvironmentName = "Production", ContentRootPath = _folder.Path };
        var registration = new RpcNetRegistration();
        new CertificateDefaults(registration, host, _time).PostConfigure(null, options);
        _certificates?.Dispose();
        _certificates = new RpcCertificates(new RpcNetSettings(() => options, _ => new(), registration), host, _time, _log);
        await _certificates.LoadAsync(serves: false, member: false, TestContext.Current.CancellationToken);
    }
}
