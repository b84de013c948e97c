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
    /// <summary>"Unauthorized" in docs/reference/wire-protocol.md.</summary>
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
            own.RevocationChanged += () => node.CloseConnectionsAsync(connection => IsRevoked(own, connection));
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

        var intermediates = connection.GetRemoteIntermediates();
        try
        {
            var context = new PeerCertificateContext(certificate, intermediates, TargetHost: null, connection.RemoteEndPoint);
            var rule = _certificates.GetType().Name;
            if ((_certificates is RpcCertificates own ? own.Judge(context, out rule) : _certificates.ValidateMember(context)) is { } complaint)
            {
                HostingLog.MemberRefused(_logger, IdentityOf(certificate), connection.RemoteEndPoint, complaint);
                return false;
            }

            if (IsNew(certificate.Thumbprint, connection.RemoteEndPoint.Address.ToString()))
            {
                HostingLog.MemberAdmitted(_logger, IdentityOf(certificate), connection.RemoteEndPoint, rule);
            }

            return true;
        }
        finally
        {
            foreach (var intermediate in intermediates)
            {
                intermediate.Dispose();
            }
        }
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

    private bool IsRevoked(RpcCertificates certificates, ITransportConnection connection)
    {
        if (certificates.JudgeRevocation(connection) is not { } complaint)
        {
            return false;
        }

        HostingLog.MemberRefused(_logger, IdentityOf(connection.RemoteCertificate!), connection.RemoteEndPoint, complaint);
        return true;
    }
}
