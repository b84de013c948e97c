using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Certificates;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Hosting.Cluster;

/// <summary>
/// Accepts gossip connections from members. During the handshake the connection's purpose isn't known yet, so this checks here whether the
/// certificate is that of a member.
/// </summary>
internal sealed class MemberConnectionHandler : IConnectionHandler
{
    /// <summary>"Unauthorized" in design/wire-protocol.md.</summary>
    private const long Unauthorized = 7;

    /// <summary>How many members' admissions are remembered, so that each is logged once and not with each connection.</summary>
    private const int MaxAdmitted = 4096;

    private readonly ClusterNode _node;
    private readonly IRpcCertificates _certificates;
    private readonly ILogger _logger;
    private readonly HashSet<(string Certificate, string Address)> _admitted = [];

    public MemberConnectionHandler(ClusterNode node, IRpcCertificates certificates, ILoggerFactory loggers)
    {
        _node = node;
        _certificates = certificates;
        _logger = SafeLogger.Create(loggers, HostingLog.Category);
        if (certificates is RpcCertificates own)
        {
            own.Changed += () => CloseLapsedAsync(own);
            own.TimePassed += () => CloseLapsedAsync(own);
        }
    }

    public SslApplicationProtocol ApplicationProtocol => ClusterProtocol.Alpn;

    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        if (!_certificates.AllowAnonymousCluster && !IsAdmitted(connection))
        {
            await connection.CloseAsync(Unauthorized, cancellationToken).ConfigureAwait(false);
            return;
        }

        await _node.HandleConnectionAsync(connection, cancellationToken).ConfigureAwait(false);
    }

    private static string IdentityOf(X509Certificate2 certificate) => MemberName.Find(certificate)?.ToString() ?? certificate.Subject;

    private bool IsAdmitted(ITransportConnection connection)
    {
        if (connection.RemoteCertificate is not { } certificate)
        {
            HostingLog.MemberRefused(_logger, "a process without a certificate", connection.RemoteEndPoint, "members present one");
            return false;
        }

        var verdict = ConnectedPeers.Identify(_certificates, connection, certificate);
        if (verdict.Refusal is { } complaint)
        {
            HostingLog.MemberRefused(_logger, IdentityOf(certificate), connection.RemoteEndPoint, complaint);
            return false;
        }

        if (IsNew(certificate.Thumbprint, connection.RemoteEndPoint.Address.ToString()))
        {
            HostingLog.MemberAdmitted(_logger, IdentityOf(certificate), connection.RemoteEndPoint, verdict.Reason);
        }

        return true;
    }

    private bool IsNew(string certificate, string address)
    {
        lock (_admitted)
        {
            if (_admitted.Count >= MaxAdmitted)
            {
                _admitted.Clear();
            }

            return _admitted.Add((certificate, address));
        }
    }

    private async Task CloseLapsedAsync(RpcCertificates certificates)
    {
        await _node.CloseConnectionsAsync(connection => IsRevoked(certificates, connection)).ConfigureAwait(false);
        await _node.RenewConnectionsAsync(connection => IsOutdated(certificates, connection)).ConfigureAwait(false);
    }

    private bool IsRevoked(RpcCertificates certificates, ITransportConnection connection)
    {
        if (certificates.FindLapse(connection) is not { Kind: LapseKind.Revoked } lapse)
        {
            return false;
        }

        HostingLog.MemberRefused(_logger, certificates.Chains.Find(connection)!.Links[0].Subject, connection.RemoteEndPoint, lapse.Reason);
        return true;
    }

    /// <summary>This isn't a refusal: the member has probably renewed its certificate since it connected.</summary>
    private bool IsOutdated(RpcCertificates certificates, ITransportConnection connection)
    {
        if (certificates.FindLapseOfMember(connection) is not { Kind: not LapseKind.Revoked } lapse)
        {
            return false;
        }

        HostingLog.MemberConnectionOutdated(_logger, connection.RemoteEndPoint, lapse.Reason);
        return true;
    }
}
