using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>What a certificate says about its owner, in a form that can be compared.</summary>
internal sealed class CertificateNames
{
    private readonly X509Certificate2 _certificate;
    private readonly HashSet<string> _uris;
    private readonly byte[] _alternatives;

    public CertificateNames(X509Certificate2 certificate)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        _certificate = certificate;
        _uris = [.. CertificateUris.Read(certificate)];
        _alternatives = alternatives?.RawData ?? [];
        Dns = new((alternatives?.EnumerateDnsNames() ?? []).Select(static n => n.TrimEnd('.')), StringComparer.OrdinalIgnoreCase);
        Member = MemberName.Find(certificate);
        CanServe = CertificateFiles.Allows(certificate, CertificateIssuer.ServerAuthentication);
    }

    public string Subject => _certificate.Subject;

    /// <summary>The DNS names without a trailing dot. Their case doesn't count.</summary>
    public HashSet<string> Dns { get; }

    public MemberName? Member { get; }

    public AgentName? Agent => AgentName.Find(_certificate);

    /// <summary>Whether its usages allow server authentication.</summary>
    public bool CanServe { get; }

    /// <summary>The first names, for messages.</summary>
    public string Summary => Dns.Count > 0 ? string.Join(", ", Dns.Take(4)) : Subject;

    /// <summary>Whether it has the URI <c>spiffe://&lt;cluster&gt;/&lt;kind&gt;/&lt;name&gt;</c>.</summary>
    /// <param name="kind">"operator" or "client".</param>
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

    /// <summary>Whether both are one certificate, or one renews the other: they have the same key, or the same subject and names.</summary>
    public bool HasSameOwner(CertificateNames other) =>
        _certificate.GetPublicKey().AsSpan().SequenceEqual(other._certificate.GetPublicKey())
        || (Subject.Equals(other.Subject, StringComparison.OrdinalIgnoreCase)
            && CanServe == other.CanServe
            && (Dns.Count > 0
                ? Dns.SetEquals(other.Dns) && _uris.SetEquals(other._uris)
                : _alternatives.AsSpan().SequenceEqual(other._alternatives)));
}
