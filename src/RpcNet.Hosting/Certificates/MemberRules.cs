using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Cluster;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>
/// Decides who a certificate is: a member, an operator, a caller, an agent or nobody. It reads no clock, file or store. See
/// design/decisions/0033-a-valid-name-does-not-make-a-member.md.
/// </summary>
/// <param name="cluster">The cluster's name.</param>
/// <param name="options">The section RpcNet:Certificates:Cluster.</param>
/// <param name="own">The certificates that this process presents to members.</param>
/// <param name="last">The rules before the certificates were read again; null at the start.</param>
internal sealed class MemberRules(string cluster, RpcNetClusterCertificateOptions options, IReadOnlyList<X509Certificate2> own, MemberRules? last)
{
    private const string Key = $"{RpcNetOptions.SectionName}:Certificates:Cluster";

    private readonly string? _targetHost = options.TargetHost is { Length: > 0 } name ? name : null;
    private readonly List<CertificateNames> _own = [.. own.Select(static c => new CertificateNames(c))];

    /// <summary>The own keys, and those that they have renewed. Open connections of other members still have the earlier ones.</summary>
    private readonly HashSet<(string Subject, string Key)> _keys =
    [
        .. own.Select(static c => (c.Subject, c.GetPublicKeyString())),
        .. (last?._keys ?? []).Where(earlier => own.Any(c => c.Subject == earlier.Subject)),
    ];

    private bool HasOwnAuthority => options.TrustedCaPath is { Length: > 0 };

    /// <summary>Decides who a peer is, whichever side connected.</summary>
    /// <param name="context">The peer.</param>
    /// <param name="trust">What the authorities say about its certificate.</param>
    /// <param name="isReported">Whether a director has reported the peer as a worker, perhaps of another cluster.</param>
    public PeerVerdict Identify(PeerCertificateContext context, PeerTrust trust, bool isReported = false)
    {
        if (trust.Complaint is { } complaint)
        {
            return trust.IsOfCallers
                ? new(PeerRole.Caller, $"the certificate '{context.Certificate.Subject}' isn't trusted: its authority is that of callers, and isn't in {Key}:TrustedCaPath")
                : new(PeerRole.Nobody, complaint);
        }

        try
        {
            var peer = new CertificateNames(context.Certificate);
            if ((RefuseUnexpected(peer, context) ?? IdentifyByUri(peer, isReported)) is { } verdict)
            {
                return verdict;
            }

            // A member may list the self-signed certificates of callers too, but a client lists only those of its servers.
            var isShared = IsShared(peer) || (trust.IsListed && HasOwnAuthority) || (isReported && (trust.IsListed || peer.IsOfDevelopment));
            return _targetHost is null
                ? IdentifyWithoutTargetHost(peer, isShared, isReported ? context : null)
                : IdentifyByTargetHost(peer, _targetHost, isShared, isReported);
        }
        catch (CryptographicException e)
        {
            return new(PeerRole.Nobody, $"the names of the certificate '{context.Certificate.Subject}' can't be read: {e.Message}");
        }
    }

    /// <summary>
    /// Checks that a member can recognize the others. Sharing a certificate isn't enough for that, unless nothing else is trusted: the
    /// member can't know that the others share it, and a renewal with a new key would split the cluster.
    /// </summary>
    /// <param name="certificate">One of the member's own certificates.</param>
    /// <param name="roots">The authorities of members.</param>
    /// <returns>The setting to write; null if membership is stated.</returns>
    public string? RefuseUnstated(X509Certificate2 certificate, X509Certificate2Collection roots)
    {
        var names = new CertificateNames(certificate);
        var trustsOnlyItself = roots.All(root => root.GetPublicKeyString() == names.Key);
        if (_targetHost is not null || HasOwnAuthority || names.Member is not null || names.IsOfDevelopment || trustsOnlyItself)
        {
            return null;
        }

        return $"{Key}:TargetHost = '': nothing tells the members of the cluster from other owners of a trusted certificate. "
            + $"Set it to a DNS name that only members' certificates have (this one is for {names.Summary}). "
            + $"Or set {Key}:TrustedCaPath to a file with the members' certificates, or with an authority that issues no others.";
    }

    private static PeerVerdict Member(string rule) => new(PeerRole.Member, rule);

    private static PeerVerdict Caller(CertificateNames peer, string reason) => new(PeerRole.Caller, $"the certificate '{peer.Subject}' {reason}");

    private static PeerVerdict? RefuseUnlessValid(CertificateNames peer, string name, string advice = "") =>
        peer.IsValidFor(name) ? null : Caller(peer, $"isn't valid for the name '{name}', only for {peer.Summary}{advice}");

    /// <summary>Refuses a server that isn't the one that this process meant to reach.</summary>
    private PeerVerdict? RefuseUnexpected(CertificateNames peer, PeerCertificateContext context)
    {
        if (peer.Member is { } member && context.TargetId is { } id)
        {
            return id == member.NodeId.Value ? null : Caller(peer, $"is that of node '{member.NodeId}', and '{id}' was expected");
        }

        // Addresses don't count: they change, and another member may get them.
        return context.TargetHost is { } host && host != _targetHost && !IPAddress.TryParse(host, out _) ? RefuseUnlessValid(peer, host) : null;
    }

    /// <summary>A certificate that states its role has it with every setting.</summary>
    private PeerVerdict? IdentifyByUri(CertificateNames peer, bool isReported)
    {
        if (peer.Agent is { } agent)
        {
            return isReported || agent.Cluster.Equals(cluster, StringComparison.OrdinalIgnoreCase)
                ? PeerVerdict.OfAgent(agent)
                : Caller(peer, $"is that of an agent of the cluster '{agent.Cluster}'");
        }

        if (peer.IsOfKind("agent", cluster))
        {
            return Caller(peer, "names an agent, but allows server authentication. Issue one with `rpcnet certs issue NAME --agent`");
        }

        if (peer.Member is { } member && (isReported || member.IsOf(cluster)))
        {
            return Member("the certificate names the node");
        }

        if (peer.IsOfKind("operator", cluster))
        {
            return new(PeerRole.Operator, $"the certificate '{peer.Subject}' is that of an operator, who controls the cluster but can't join it");
        }

        var here = $"and this is '{cluster}' ({RpcNetOptions.SectionName}:Cluster:ClusterName)";
        return peer.Member is { } other ? Caller(peer, $"is for the cluster '{other.Cluster}', {here}")
            : peer.IsOfKind("operator") ? Caller(peer, $"is that of another cluster's operator, {here}")
            : peer.IsOfKind("client")
                ? Caller(peer, "is that of a client and names no node. To make it a member, run `rpcnet certs issue NAME --member --force`")
            : null;
    }

    /// <summary>All processes with development certificates use one file, and its authority issues nothing else.</summary>
    private bool IsShared(CertificateNames peer) =>
        _keys.Any(k => k.Key == peer.Key) || (peer.IsOfDevelopment && _own.Exists(static o => o.IsOfDevelopment));

    private PeerVerdict IdentifyByTargetHost(CertificateNames peer, string name, bool isShared, bool isReported)
    {
        if (RefuseUnlessValid(peer, name, $". Members need this name ({Key}:TargetHost)") is { } refusal)
        {
            return refusal;
        }

        // A client outside the cluster can't know which wildcard certificate the members share.
        var isOutside = isReported && !_own.Exists(o => o.Lists(name));
        return peer.Lists(name) || isShared || isOutside || options.AllowAnonymous
            ? Member($"{Key}:TargetHost = '{name}'")
            : Caller(
                peer,
                $"matches '{name}' ({Key}:TargetHost) only by a wildcard or its common name, so it may be that of a caller. "
                + "Add this DNS name to the certificates of all members, or let them share one key");
    }

    /// <param name="peer">The peer.</param>
    /// <param name="isShared">Whether it has the certificate that the members share.</param>
    /// <param name="reported">The connection, if a director has reported the peer.</param>
    private PeerVerdict IdentifyWithoutTargetHost(CertificateNames peer, bool isShared, PeerCertificateContext? reported)
    {
        if (options.AllowAnonymous)
        {
            return Member($"{Key}:AllowAnonymous = true");
        }

        if (isShared)
        {
            return Member("the members share this certificate");
        }

        // RefuseUnexpected has checked the name.
        if (reported?.TargetHost is { } expected && !IPAddress.TryParse(expected, out _))
        {
            return Member($"the client expects the name '{expected}'");
        }

        if (!HasOwnAuthority)
        {
            return Caller(
                peer,
                $"names no node, so it may be that of another service. Set {Key}:TargetHost to a DNS name that only members' certificates "
                + $"have. If the authority issues certificates to members only, set {Key}:TrustedCaPath");
        }

        if (!peer.CanServe && _own.TrueForAll(static o => o.CanServe))
        {
            return Caller(
                peer,
                $"is for clients only, unlike this node's. Give members the usage server authentication, or set {Key}:TargetHost to a name that only members have");
        }

        return Member($"{Key}:TrustedCaPath = '{options.TrustedCaPath}'");
    }
}
