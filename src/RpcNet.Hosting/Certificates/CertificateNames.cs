using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>What a certificate says about its owner, in a form that can be compared.</summary>
internal sealed class CertificateNames
{
    private readonly X509Certificate2 _certificate;
    private readonly HashSet<string> _uris;

    public CertificateNames(X509Certificate2 certificate)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        _certificate = certificate;
        _uris = [.. CertificateUris.Read(certificate)];
        Dns = new((alternatives?.EnumerateDnsNames() ?? []).Select(static n => n.TrimEnd('.')), StringComparer.OrdinalIgnoreCase);
        Member = MemberName.Find(certificate);
        CanServe = CertificateFiles.Allows(certificate, CertificateIssuer.ServerAuthentication);
    }

    public string Subject => _certificate.Subject;

    /// <summary>The DNS names without a trailing dot. Their case doesn't count.</summary>
    public HashSet<string> Dns { get; }

    /// <summary>The public key in hexadecimal digits.</summary>
    public string Key => _certificate.GetPublicKeyString();

    public bool IsOfDevelopment => _certificate.Issuer == DevelopmentCertificates.AuthorityName;

    public MemberName? Member { get; }

    public AgentName? Agent => AgentName.Find(_certificate);

    /// <summary>Whether its usages allow server authentication.</summary>
    public bool CanServe { get; }

    /// <summary>The first names, for messages.</summary>
    public string Summary => Dns.Count > 0 ? string.Join(", ", Dns.Take(4)) : Subject;

    /// <summary>Whether it has the URI <c>spiffe://&lt;cluster&gt;/&lt;kind&gt;/&lt;name&gt;</c>.</summary>
    /// <param name="kind">"operator", "client" or "agent".</param>
    /// <param name="cluster">Null for any cluster.</param>
    public bool IsOfKind(string kind, string? cluster = null) => _uris.Any(uri =>
        uri.Split('/') is [var scheme, "", var domain, var path, _, ..]
        && scheme.Equals("spiffe:", StringComparison.OrdinalIgnoreCase)
        && path.Equals(kind, StringComparison.OrdinalIgnoreCase)
        && domain.Equals(cluster ?? domain, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether the name itself is among the alternative names.</summary>
    public bool Lists(string name) => ServerNames.IsIn(_certificate, name, allowWildcards: false, allowCommonName: false);

    /// <summary>Whether a TLS client accepts it for the name: also by a wildcard or by the common name.</summary>
    public bool IsValidFor(string name) => ServerNames.IsIn(_certificate, name.TrimEnd('.'), allowWildcards: true, allowCommonName: true);
}
