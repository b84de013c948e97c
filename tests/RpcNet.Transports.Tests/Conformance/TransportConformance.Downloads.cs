using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Transports.Tests.Conformance;

public abstract partial class TransportConformance
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Certificate_WithUrlsOfItsAuthority_IsJudgedWithoutDownloads(bool isOfServer, bool sendsIntermediate)
    {
        using var authority = new TcpListener(IPAddress.Loopback, 0);
        authority.Start();
        var url = $"http://{authority.LocalEndpoint}/{Guid.NewGuid():N}";
        using var root = IssueWithUrls($"CN=root {Guid.NewGuid():N}", issuer: null, url);
        using var issuing = IssueWithUrls($"CN=issuing {Guid.NewGuid():N}", root, url);
        var identity = new TlsIdentity(
            IssueWithUrls("CN=peer", issuing, url), sendsIntermediate ? [X509CertificateLoader.LoadCertificate(issuing.RawData)] : []);
        var trust = CertificateValidators.MemberTrust(() => [root]);
        var settings = isOfServer
            ? new Settings { ServerIdentity = _ => identity, ValidateServer = trust }
            : new Settings { ClientIdentity = () => identity, ValidateClient = trust };

        var failure = await Record.ExceptionAsync(async () =>
        {
            if (sendsIntermediate)
            {
                var pair = await ConnectPairAsync(settings);
                using var sent = Assert.Single((isOfServer ? pair.Client : pair.Server).GetRemoteIntermediates());
                Assert.Equal(issuing.Thumbprint, sent.Thumbprint);
            }
            else
            {
                var listener = await ListenAsync(settings);
                await ExpectRejectedByServerAsync(() => ConnectAsync(listener.LocalEndPoint, settings));
            }
        });

        Assert.False(authority.Pending(), "The handshake connected to a URL of the certificate.");
        Assert.Null(failure);
    }

    private static X509Certificate2 IssueWithUrls(string subject, X509Certificate2? issuer, string url)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (issuer is null)
        {
            var now = TimeProvider.System.GetUtcNow();
            return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        }

        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([$"{url}/ocsp"], [$"{url}/issuer.crt"]));
        request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([$"{url}/ca.crl"]));
        using var certificate = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        using var withKey = certificate.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), password: null, X509KeyStorageFlags.Exportable);
    }
}
