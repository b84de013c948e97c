using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>The certificates as they were read at one time.</summary>
/// <param name="sources">Which of them servers and clients refer to.</param>
/// <param name="accepted">Receives the chains that are accepted.</param>
/// <param name="time">The clock.</param>
internal sealed class CertificateSet(CertificateSources sources, AcceptedChains accepted, TimeProvider time)
{
    private RevocationFiles _revoked = new();

    /// <summary>The process's own certificate; null when a process that only calls has none.</summary>
    public TlsIdentity? Own { get; init; }

    /// <summary>What this process presents to servers and members; null for nothing.</summary>
    public TlsIdentity? Client { get; init; }

    /// <summary>Those of RpcNet:Certificates:Names.</summary>
    public required IReadOnlyDictionary<string, NamedCertificate> Names { get; init; }

    public X509Certificate2Collection? Roots { get; init; }

    public X509Certificate2Collection? ClusterRoots { get; init; }

    /// <summary>The thumbprints of all trusted authorities.</summary>
    public required IReadOnlySet<string> Authorities { get; init; }

    /// <summary>Who is a member.</summary>
    public required MemberRules Members { get; init; }

    /// <summary>The authorities that may sign revocation lists.</summary>
    public required IReadOnlyCollection<X509Certificate2> Issuers { get; init; }

    public RevocationFiles Revoked { get => _revoked; init => _revoked = value; }

    /// <summary>
    /// The authorities of callers and members together: which of them a client is isn't known before the end of the handshake.
    /// </summary>
    public X509Certificate2Collection? ClientRoots => (Roots, ClusterRoots) switch
    {
        (null, null) => null,
        ({ } roots, null) => roots,
        (null, { } roots) => roots,
        ({ } roots, { } cluster) => [.. roots, .. cluster],
    };

    public IEnumerable<TlsIdentity> Identities => Names.Values.Select(static n => n.Identity).Append(Own).OfType<TlsIdentity>().Distinct();

    /// <summary>Returns a copy with other revocation lists.</summary>
    public CertificateSet With(RevocationFiles revoked)
    {
        var copy = (CertificateSet)MemberwiseClone();
        copy._revoked = revoked;
        return copy;
    }

    /// <summary>The certificate for clients that ask for a name.</summary>
    /// <param name="serverName">The name in the client's SNI; null when it sent none.</param>
    /// <param name="server">The server's name; null for the process's own.</param>
    public TlsIdentity? ForServer(string? serverName, string? server = null) =>
        (serverName is null ? null : Names.GetValueOrDefault(serverName)?.Identity) ?? OfServer(server)?.Identity ?? Own;

    /// <summary>The certificate that a server is configured with; null when it uses the process's own.</summary>
    public NamedCertificate? OfServer(string? server) => server is null ? null : Find(sources.Servers, server);

    /// <summary>The certificate that a client is configured with; null when it uses the process's.</summary>
    public NamedCertificate? OfClient(string client) => Find(sources.Clients, client);

    /// <summary>Validates a server or a client. Without authorities, those of the operating system count.</summary>
    /// <returns>Null to accept it, or why not.</returns>
    public string? Judge(X509Certificate2Collection? roots, PeerCertificateContext context) =>
        roots is null ? CertificateValidators.SystemTrust(context) : JudgeChain(roots, context, checksName: true);

    /// <summary>Validates a peer's chain, and asks <see cref="Members"/> who the peer is.</summary>
    /// <param name="context">The peer.</param>
    /// <param name="client">The name of the client that calls the peer as a worker; null for the process itself.</param>
    /// <param name="isReported">Whether a director has reported the worker, perhaps that of another cluster.</param>
    public PeerVerdict Identify(PeerCertificateContext context, string? client = null, bool isReported = false)
    {
        if (RootsOfMembers(client) is not { } roots)
        {
            // Anyone can have a certificate that the operating system trusts, so it shows only that a server has the name that was asked for.
            var distrust = context.TargetHost is null ? "no authority of members is configured" : Judge(null, context);
            return Members.Identify(context, new PeerTrust(distrust), isReported);
        }

        var complaint = JudgeChain(roots, context, checksName: false);
        var isOfCallers = complaint is not null && roots == ClusterRoots && Roots is { } callers && callers != roots
            && JudgeChain(callers, context, checksName: false) is null;
        var isListed = roots.Any(root => root.RawDataMemory.Span.SequenceEqual(context.Certificate.RawDataMemory.Span));
        return Members.Identify(context, new PeerTrust(complaint, isOfCallers, isListed), isReported);
    }

    /// <param name="client">The name of the client that calls the members; null for the process itself.</param>
    public X509Certificate2Collection? RootsOfMembers(string? client) => (client is null ? null : OfClient(client)?.Roots) ?? ClusterRoots;

    private string? JudgeChain(X509Certificate2Collection roots, PeerCertificateContext context, bool checksName)
    {
        var links = new List<ChainLink>();
        var validate = checksName ? CertificateValidators.CustomTrust(() => roots, Collect) : CertificateValidators.MemberTrust(() => roots, Collect);
        if (validate(context) is { } complaint)
        {
            return complaint;
        }

        var chain = new AcceptedChain(links, HasConfiguredAuthority: true);
        if (ChainLapse.Find(chain, this, time.GetUtcNow()) is { } lapse)
        {
            return lapse.Reason;
        }

        accepted.Add(chain);
        return null;

        string? Collect(X509Certificate2 certificate)
        {
            links.Add(new ChainLink(certificate));
            return null;
        }
    }

    private NamedCertificate? Find(IReadOnlyDictionary<string, string> references, string name) =>
        references.TryGetValue(name, out var certificate) ? Names.GetValueOrDefault(certificate) : null;
}

/// <summary>One entry of RpcNet:Certificates:Names.</summary>
/// <param name="Identity">The certificate; null to present the process's.</param>
/// <param name="Roots">The authorities that are trusted where it's used; null for the process's.</param>
internal sealed record NamedCertificate(TlsIdentity? Identity, X509Certificate2Collection? Roots);
