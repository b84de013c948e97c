using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Identifies the client of an open connection.</summary>
internal static class ConnectedPeers
{
    /// <summary>Decides who a peer is. An application's own <see cref="IRpcCertificates"/> knows no operators.</summary>
    public static PeerVerdict Identify(IRpcCertificates certificates, PeerCertificateContext peer, bool isReported)
    {
        if (certificates is RpcCertificates own)
        {
            return own.Identify(peer, client: null, isReported);
        }

        if (AgentName.Find(peer.Certificate) is { } agent)
        {
            var distrust = (certificates.ValidateClient ?? certificates.ValidateMember)(peer);
            return distrust is null ? PeerVerdict.OfAgent(agent) : new(PeerRole.Nobody, distrust);
        }

        var complaint = certificates.ValidateMember(peer);
        return complaint is null ? new(PeerRole.Member, certificates.GetType().Name) : new(PeerRole.Caller, complaint);
    }

    /// <summary>Decides who the client is.</summary>
    public static PeerVerdict Identify(IRpcCertificates certificates, ITransportConnection connection, X509Certificate2 certificate)
    {
        var intermediates = connection.GetRemoteIntermediates();
        try
        {
            var peer = new PeerCertificateContext(certificate, intermediates, TargetHost: null, connection.RemoteEndPoint);
            return Identify(certificates, peer, isReported: false);
        }
        finally
        {
            foreach (var intermediate in intermediates)
            {
                intermediate.Dispose();
            }
        }
    }
}
