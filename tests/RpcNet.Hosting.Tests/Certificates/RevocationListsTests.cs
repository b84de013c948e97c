using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Certificates;

public sealed class RevocationListsTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Identities _identities = new();

    public void Dispose()
    {
        _identities.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Lists_OfSeveralAuthorities_AreReadFromOneFile()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=rsa", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var rsa = request.CreateSelfSigned(Identities.Now.AddYears(-5), Identities.Now.AddYears(5));
        using var issuedByRsa = request.Create(rsa.SubjectName, X509SignatureGenerator.CreateForRSA(key, RSASignaturePadding.Pkcs1), Identities.Now, Identities.Now.AddDays(1), [0x80, 1]);
        var (revoked, valid) = (_identities.Issue(null).Certificate, _identities.Issue(null).Certificate);
        File.WriteAllText(
            _folder.File("all.crl"),
            "# two lists\n" + Identities.RevocationList(_identities.Authority, 30, revoked) + Identities.RevocationList(rsa, 10, issuedByRsa));

        var lists = Load(_folder.File("all.crl"), [_identities.Authority, rsa]);

        Assert.Contains("has been revoked", lists.Judge(new(revoked)));
        Assert.Contains("has been revoked", lists.Judge(new(issuedByRsa)));
        Assert.Null(lists.Judge(new(valid)));
        Assert.Equal(Identities.Now.AddDays(10), lists.NextUpdate);
    }

    [Fact]
    public void List_InDer_IsRead()
    {
        var revoked = _identities.Issue(null).Certificate;
        var pem = Identities.RevocationList(_identities.Authority, 30, revoked);
        File.WriteAllBytes(_folder.File("a.crl"), Convert.FromBase64String(pem[PemEncoding.Find(pem).Base64Data]));
        Assert.NotNull(Load(_folder.File("a.crl"), [_identities.Authority]).Judge(new(revoked)));
    }

    [Fact]
    public void List_Unusable_IsRefusedWithTheRemedy()
    {
        using var others = new Identities();
        AssertRefused(null, "there is no file");
        AssertRefused("junk", "the file holds no revocation list");
        AssertRefused(new string(PemEncoding.Write("X509 CRL", [0x30, 0x03, 1, 2, 3])), "the file holds no readable revocation list");
        AssertRefused(Identities.RevocationList(_identities.Authority, validDays: -1), "get the authority's current one");

        // The other authority has the same name, but another key.
        AssertRefused(Identities.RevocationList(others.Authority), "no authority that this process trusts has signed the list of 'CN=test, O=authority'");
    }

    private static RevocationLists Load(string path, X509Certificate2[] authorities) => RevocationLists.Load(
        CertificateFiles.Open(AppContext.BaseDirectory, path, "The setting"), "The setting", authorities, Identities.Now);

    private void AssertRefused(string? content, string message)
    {
        var path = _folder.File("a.crl");
        if (content is not null)
        {
            File.WriteAllText(path, content);
        }

        var e = Assert.Throws<RpcNetStartupException>(() => Load(path, [_identities.Authority]));
        Assert.StartsWith("The setting: ", e.Message);
        Assert.Contains(message, e.Message);
    }
}
