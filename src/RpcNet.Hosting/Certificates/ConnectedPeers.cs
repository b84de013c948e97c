using System.Security.Cryptography.X509Certificates;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>Identifies the client of an open connection.</summary>
internal static class ConnectedPeers
{
    /// <summary>Decides who the client is. An application's own <see cref="IRpcCertificates"/> knows only members and callers.</summary>
    public static PeerVerdict Identify(IRpcCertificates certificates, ITransportConnection connection, X509Certificate2 certificate)
    {
        var intermediates = connection.GetRemoteIntermediates();
        try
        {
            var peer = new PeerCertificateContext(certificate, intermediates, TargetHost: null, connection.RemoteEndPoint);
            return certificates is RpcCertificates own ? own.Identify(peer)
                : certificates.ValidateMember(peer) is { } complaint ? new(PeerRole.Caller, complaint)
                : new(PeerRole.Member, certificates.GetType().Name);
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
