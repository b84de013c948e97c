using System.Runtime.CompilerServices;
using RpcNet.Cluster;
using RpcNet.Framing;
using RpcNet.Hosting.Certificates;
using RpcNet.Server.Internal;
using RpcNet.Transports;

namespace RpcNet.Hosting.Authorization;

/// <summary>Decides whether the client of a connection is a member. All members may be called concurrently.</summary>
internal sealed class PeerVerdicts(IRpcCertificates certificates)
{
    private const string AnonymousMembers =
        "Members of this cluster need no certificate, so a certificate doesn't show that the caller is one";

    /// <summary>Who the clients are, until the certificates are read again. A chain takes a millisecond to check.</summary>
    private readonly ConditionalWeakTable<ITransportConnection, KnownPeer> _known = [];

    /// <summary>Decides who the client's certificate is.</summary>
    public PeerVerdict Identify(ITransportConnection connection) => Find(connection).Verdict;

    /// <summary>Whether the client's certificate is a member's, or may have been one before it lapsed.</summary>
    public bool MayBeMember(ITransportConnection connection) =>
        Identify(connection).Role == PeerRole.Member || (certificates as RpcCertificates)?.FindLapse(connection) is not null;

    /// <summary>Returns null if the client has a member's certificate and names itself as a member of this cluster, or why not.</summary>
    public string? RefuseMember(ConnectionCaller caller)
    {
        var stated = caller.Stated;
        if (stated.MemberId is not { } id || !NodeId.TryParse(id, provider: null, out _))
        {
            return "it doesn't name itself as a member";
        }

        var peer = Find(caller.Transport);
        return caller.ServerMember == default(MemberHashes) || stated.Member.Cluster != caller.ServerMember.Cluster ? "it's in another cluster"
            : peer.Verdict.Refusal ?? (peer.NodeId is { } named && named != id ? $"its certificate is that of the node '{named}'" : null);
    }

    private KnownPeer Find(ITransportConnection connection)
    {
        var own = certificates as RpcCertificates;
        var lapse = own?.FindLapse(connection);
        if (connection.RemoteCertificate is not { } certificate || lapse is not null)
        {
            return new KnownPeer(new PeerVerdict(PeerRole.Nobody, lapse?.Reason ?? "the client has no certificate"));
        }

        // An application's own validator doesn't say when it changes, so its refusals aren't kept.
        var version = own?.Version;
        var leastKept = own is null ? PeerRole.Operator : PeerRole.Nobody;
        if (!_known.TryGetValue(connection, out var peer) || peer.Version != version || peer.Verdict.Role < leastKept)
        {
            var verdict = ConnectedPeers.Identify(certificates, connection, certificate);
            peer = verdict.Role != PeerRole.Member ? new(verdict, version)
                : certificates.AllowAnonymousCluster ? new(new(PeerRole.Caller, AnonymousMembers), version)
                : new(verdict, version, MemberName.Find(certificate)?.NodeId.Value);
            _known.AddOrUpdate(connection, peer);
        }

        return peer;
    }

    private sealed record KnownPeer(PeerVerdict Verdict, object? Version = null, string? NodeId = null);
}
