using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>What certificates look like.</summary>
internal enum CertificateStyle
{
    /// <summary>Signed by an intermediate authority, with names alone: what companies and cert-manager issue.</summary>
    IntermediateWithNames,

    /// <summary>Signed by the root, with all addresses of the network.</summary>
    RootWithAddresses,
}

/// <summary>
/// An authority as companies and cert-manager run it: a root that everybody trusts and that signs nothing but an intermediate, which signs
/// the certificates.
/// </summary>
internal sealed class CertificateAuthority : IDisposable
{
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _intermediate;

    public CertificateAuthority(string company)
    {
        _root = Sign($"CN={company} Root CA", issuer: null, IsAuthority(pathLength: 1));
        _intermediate = Sign($"CN={company} Issuing CA", _root, IsAuthority(pathLength: 0));
    }

    /// <summary>Writes the three files of a Kubernetes secret: tls.crt with the intermediate behind the certificate, tls.key, and ca.crt with the root alone.</summary>
    public void Issue(string folder, CertificateStyle style, bool isForServers, string[] names)
    {
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names)
        {
            alternatives.AddDnsName(name);
        }

        var issuer = _intermediate;
        if (style == CertificateStyle.RootWithAddresses)
        {
            issuer = _root;
            foreach (var address in Enumerable.Range(1, 50).SelectMany(static i => HostNetwork.AddressesOf(i, IpVersions.Both)))
            {
                alternatives.AddIpAddress(address);
            }
        }

        var (server, client) = (new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2"));
        using var certificate = Sign($"CN={names[0]}", issuer, [
            new X509BasicConstraintsExtension(certificateAuthority: false, hasPathLengthConstraint: false, 0, critical: true),
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true),
            new X509EnhancedKeyUsageExtension(isForServers ? [server, client] : [client], critical: false),
            alternatives.Build(),
        ]);
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, "tls.crt"), $"{certificate.ExportCertificatePem()}\n{_intermediate.ExportCertificatePem()}\n");
        File.WriteAllText(Path.Combine(folder, "tls.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Path.Combine(folder, "ca.crt"), _root.ExportCertificatePem());
    }

    public void Dispose()
    {
        _intermediate.Dispose();
        _root.Dispose();
    }

    private static X509Extension[] IsAuthority(int pathLength) =>
    [
        new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: true, pathLength, critical: true),
        new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true),
    ];

    private static X509Certificate2 Sign(string subject, X509Certificate2? issuer, X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var keyId = new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false);
        request.CertificateExtensions.Add(keyId);
        foreach (var extension in extensions)
        {
            request.CertificateExtensions.Add(extension);
        }

        var (start, end) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(30));
        if (issuer is null)
        {
            return request.CreateSelfSigned(start, end);
        }

        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        using var certificate = request.Create(issuer, start, issuer.NotAfter, RandomNumberGenerator.GetBytes(16));
        return certificate.CopyWithPrivateKey(key);
    }
}
