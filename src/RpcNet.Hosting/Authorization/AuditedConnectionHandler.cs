using System.Collections.Concurrent;
using System.Net.Security;
using RpcNet.Hosting.Certificates;
using RpcNet.Server;
using RpcNet.Server.Internal;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Authorization;

/// <summary>Logs who connects to a server, and closes the connections of clients whose certificates expire or are revoked meanwhile.</summary>
internal sealed class AuditedConnectionHandler : IConnectionHandler
{
    /// <summary>"Unauthorized" in design/wire-protocol.md.</summary>
    private const long Unauthorized = 7;

    private readonly IRenewingHandler _server;
    private readonly AuthorizationAudit _audit;
    private readonly RpcCertificates? _certificates;
    private readonly TimeProvider _time;
    private readonly ConcurrentDictionary<ITransportConnection, byte> _open = [];

    public AuditedConnectionHandler(IRenewingHandler server, AuthorizationAudit audit, IRpcCertificates certificates, TimeProvider time)
    {
        (_server, _audit, _time) = (server, audit, time);
        if (certificates is RpcCertificates own)
        {
            _certificates = own;
            _time = own.Time;
            own.Changed += () => Task.WhenAll(_open.Keys.Select(CheckAsync));
        }
    }

    /// <summary>Null for the process's own server.</summary>
    public string? ServerName { get; init; }

    /// <summary>Called before a connection is closed because its certificate was revoked.</summary>
    public Action<ITransportConnection>? OnRevoked { get; init; }

    public SslApplicationProtocol ApplicationProtocol => _server.ApplicationProtocol;

    public async Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        _audit.Connected(connection);
        _open[connection] = 0;
        try
        {
            var first = FindFirstToExpire(connection);

            // The revocation list may have changed since the handshake.
            await CheckAsync(connection).ConfigureAwait(false);
            var serving = _server.HandleConnectionAsync(connection, cancellationToken);
            var renewing = RenewAsync(connection, serving);
            if (first is not null && await CertificateDeadline.WaitAsync(serving, first.NotAfter, AskToReconnect, _time).ConfigureAwait(false))
            {
                _audit.CertificateExpired(connection, first.Expiry);
                await connection.CloseAsync(Unauthorized, CancellationToken.None).ConfigureAwait(false);
            }

            await Task.WhenAll(serving, renewing).ConfigureAwait(false);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }

        void AskToReconnect() => _server.AskToReconnect(connection, "the client's certificate on this connection expires soon");
    }

    private async Task RenewAsync(ITransportConnection connection, Task serving)
    {
        if (Carrier.Of(connection)?.Outdated is { } outdated && await Task.WhenAny(serving, outdated).ConfigureAwait(false) == outdated)
        {
            _server.AskToReconnect(connection, ConnectionAge.Reason);
        }
    }

    /// <summary>If an application's own validator has accepted an expired certificate, that stands.</summary>
    private ChainLink? FindFirstToExpire(ITransportConnection connection) =>
        _certificates is not null ? _certificates.Chains.Find(connection)?.FirstToExpire
        : connection.RemoteCertificate is { } certificate && new ChainLink(certificate) is var link && link.NotAfter > _time.GetUtcNow() ? link
        : null;

    private async Task CheckAsync(ITransportConnection connection)
    {
        switch (_certificates?.FindLapseOfCaller(connection, ServerName))
        {
            // It's the last step of a change of the authority, which must not lose calls.
            case { Kind: LapseKind.AuthorityRemoved } lapse:
                _server.AskToReconnect(connection, lapse.Reason);
                break;
            case { Kind: LapseKind.Revoked } lapse:
                _audit.Revoked(connection, lapse.Reason);
                OnRevoked?.Invoke(connection);
                await connection.CloseAsync(Unauthorized).ConfigureAwait(false);
                break;
        }
    }
}
