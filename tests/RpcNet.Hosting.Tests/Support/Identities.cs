using System.Security.Cryptography.X509Certificates;
using RpcNet.Hosting.Certificates;
using RpcNet.Input;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>Certificates of one authority for every purpose, right and wrong ones.</summary>
internal sealed class Identities : IDisposable
{
    /// <summary>When the tests started: certificate chains are always judged by the machine's clock.</summary>
    public static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());

    private readonly X509Certificate2 _authority = CertificateIssuer.CreateAuthority("CN=test, O=authority", Now.AddYears(-5), Now.AddYears(5)).Certificate;

    public X509Certificate2 Authority => _authority;

    /// <param name="uri">A SPIFFE ID; null for none.</param>
    /// <param name="names">DNS names.</param>
    /// <param name="server">Whether it's for servers.</param>
    /// <param name="client">Whether it's for clients.</param>
    /// <param name="from">The start of its validity, in days from now.</param>
    /// <param name="until">The end of its validity, in days from now.</param>
    public TlsIdentity Issue(string? uri, string[]? names = null, bool server = true, bool client = true, int from = -1, int until = 30)
    {
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var name in names ?? ["localhost"])
        {
            alternatives.AddDnsName(name);
        }

        if (uri is not null)
        {
            alternatives.AddUri(new Uri(uri));
        }

        var usages = new System.Security.Cryptography.OidCollection();
        if (server)
        {
            usages.Add(CertificateIssuer.ServerAuthentication);
        }

        if (client)
        {
            usages.Add(CertificateIssuer.ClientAuthentication);
        }

        using var issued = CertificateIssuer.Issue(_authority, "CN=peer", alternatives, usages, Now.AddDays(from), Now.AddDays(until));
        return new TlsIdentity(KeyImport.Copy(X509Certificate2.CreateFromPem(issued.Certificate.ExportCertificatePem(), issued.Key)));
    }

    /// <summary>Writes the files that a host finds in its folder "certs".</summary>
    public void Write(string folder, TlsIdentity identity)
    {
        Directory.CreateDirectory(folder);
        PemFiles.WriteCertificate(Path.Combine(folder, "tls.crt"), identity);
        PemFiles.WriteKey(Path.Combine(folder, "tls.key"), identity);
        File.WriteAllText(Path.Combine(folder, "ca.crt"), _authority.ExportCertificatePem());
    }

    /// <summary>Writes a revocation list.</summary>
    public void Revoke(string path, int validDays = 30, params X509Certificate2[] certificates) => File.WriteAllText(path, RevocationList(_authority, validDays, certificates));

    public static string RevocationList(X509Certificate2 authority, int validDays = 30, params X509Certificate2[] certificates)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var certificate in certificates)
        {
            list.AddEntry(certificate, Now);
        }

        var der = list.Build(
            authority, 1, Now.AddDays(validDays), System.Security.Cryptography.HashAlgorithmName.SHA256,
            authority.GetRSAPublicKey() is null ? null : System.Security.Cryptography.RSASignaturePadding.Pkcs1, thisUpdate: Now.AddYears(-1));
        return System.Security.Cryptography.PemEncoding.WriteString("X509 CRL", der) + "\n";
    }

    public void Dispose() => _authority.Dispose();
}
