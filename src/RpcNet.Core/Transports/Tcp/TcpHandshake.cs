using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tcp;

/// <summary>TLS, and then the settings of both sides.</summary>
internal sealed class TcpHandshake(TlsPolicy policy, ILogger logger, TimeProvider time)
{
    /// <summary>
    /// A TLS record with the alert unrecognized_name (RFC 6066 section 3). SslStream sends none if there's no certificate for a name.
    /// </summary>
    private static readonly byte[] s_unrecognizedName = [21, 3, 3, 0, 2, 2, 112];

    private readonly LogLimiter _rejections = new(time, TimeSpan.FromSeconds(1));

    /// <summary>Runs a handshake until the token is cancelled.</summary>
    public async Task<TcpConnection> RunAsync(Carrier carrier, Func<Task<TcpConnection>> handshake, CancellationToken cancellationToken)
    {
        var running = Task.Run(handshake, CancellationToken.None);
        try
        {
            return await running.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The handshake ends with its carrier, but a certificate validator can block it for longer. Nobody waits for that.
            carrier.Dispose();
            _ = DiscardAsync(running, carrier.RemoteEndPoint);
            throw;
        }
    }

    public async Task<TcpConnection> ConnectAsync(
        Carrier carrier, TransportConnectOptions options, string targetHost, PeerCertificateCheck check)
    {
        var tls = new SslStream(carrier.Stream);
        try
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    ApplicationProtocols = [.. options.ApplicationProtocols],
                    EnabledSslProtocols = policy.Protocols,
                    CipherSuitesPolicy = policy.CreateCipherSuites(),
                    AllowRenegotiation = false,
                    TargetHost = targetHost,
                    RemoteCertificateValidationCallback = check.Accept,
                    ClientCertificateContext = options.Tls.SelectIdentity?.Invoke() is { } identity ? CertificateContexts.Of(identity) : null,
                    CertificateChainPolicy = PeerCertificateCheck.CreateChainPolicy(),

                    // A resumed session has no intermediate certificates, without which validators can't judge.
                    AllowTlsResume = false,
                },
                CancellationToken.None).ConfigureAwait(false);
            if (policy.Refuse(tls.SslProtocol, tls.NegotiatedCipherSuite) is { } weakness)
            {
                throw new TransportException(TransportError.AuthenticationFailed, $"Connecting to {carrier.RemoteEndPoint} failed: {weakness}.")
                {
                    IsBeforeProtocolChoice = !HasProtocol(tls),
                };
            }

            if (!HasProtocol(tls))
            {
                throw Failures.FromPeer((long)Failure.ApplicationProtocolMismatch);
            }

            return await ExchangeSettingsAsync(carrier, tls, options, check).ConfigureAwait(false);
        }
        catch
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task<TcpConnection> AcceptAsync(Carrier carrier, TransportListenerOptions options, HandshakeTurns.Turn? turn = null)
    {
        var client = carrier.RemoteEndPoint;
        var check = new PeerCertificateCheck(
            options.Tls.ValidateClient, targetHost: null, client, acceptAbsent: options.Tls.ClientCertificates != ClientCertificateMode.Required);
        var tls = new SslStream(carrier.Stream);
        try
        {
            await tls.AuthenticateAsServerAsync(
                (_, hello, _, _) =>
                {
                    using var watch = turn?.EndIfBlocked();
                    return new(CreateOptions(options, SelectIdentity(options.Tls, hello.ServerName, client), check, turn));
                },
                state: null,
                CancellationToken.None).ConfigureAwait(false);
            if (policy.Refuse(tls.SslProtocol, tls.NegotiatedCipherSuite) is { } weakness)
            {
                LogRefusal(client, weakness);
                throw new AuthenticationException($"The client was refused: {weakness}.");
            }

            if (FailureOf(tls, options.Tls, check, client) is { } failure)
            {
                await RefuseAsync(carrier, tls, failure).ConfigureAwait(false);
                throw new AuthenticationException($"The client was refused: {failure}. {check.Rejection}");
            }

            return await ExchangeSettingsAsync(carrier, tls, options, check).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            LogRefusal(client, policy.ExplainClient(e.GetBaseException()));
            if (e is NoIdentityException)
            {
                await carrier.Stream.WriteAsync(s_unrecognizedName).ConfigureAwait(false);
            }

            await tls.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private SslServerAuthenticationOptions CreateOptions(
        TransportListenerOptions options, TlsIdentity identity, PeerCertificateCheck check, HandshakeTurns.Turn? turn) => new()
    {
        ApplicationProtocols = [.. options.ApplicationProtocols],
        EnabledSslProtocols = policy.Protocols,
        CipherSuitesPolicy = policy.CreateCipherSuites(),
        ServerCertificateContext = CertificateContexts.Of(identity),
        AllowTlsResume = false,
        CertificateChainPolicy = PeerCertificateCheck.CreateChainPolicy(),

        // This only asks for a certificate. The check decides whether the client needs one.
        ClientCertificateRequired = options.Tls.ClientCertificates != ClientCertificateMode.None,

        // SslStream wouldn't tell the client that it was rejected. So the handshake completes, and FailureOf looks at the check's result
        // before anything else is read or sent.
        RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            turn?.End();
            check.Accept(sender, certificate, chain, errors);
            return true;
        },
    };

    private static async Task RefuseAsync(Carrier carrier, SslStream tls, Failure failure)
    {
        var frame = new byte[Frame.MaxSize];
        var size = new Frame(FrameKind.Fail, (long)failure).Write(frame);
        await tls.WriteAsync(frame.AsMemory(0, size), CancellationToken.None).ConfigureAwait(false);
        await carrier.EndWritesAsync().ConfigureAwait(false);

        // The client could lose the frame if the socket were closed with unread data.
        while (await tls.ReadAsync(frame, CancellationToken.None).ConfigureAwait(false) > 0)
        {
        }
    }

    private static bool HasProtocol(SslStream tls) => !tls.NegotiatedApplicationProtocol.Protocol.IsEmpty;

    private void LogRefusal(EndPoint client, string? reason)
    {
        if (reason is not null && _rejections.ShouldLog(out var suppressed))
        {
            TcpLog.ClientRefused(logger, client, reason, suppressed);
        }
    }

    private TlsIdentity SelectIdentity(TlsServerOptions tls, string serverName, EndPoint client)
    {
        var name = ServerNames.FromClient(serverName);
        if (tls.SelectIdentity(name) is { } identity)
        {
            return identity;
        }

        if (_rejections.ShouldLog(out var suppressed))
        {
            TcpLog.NoIdentity(logger, client, name, suppressed);
        }

        throw new NoIdentityException($"The server has no certificate for the name '{name}'.");
    }

    private Failure? FailureOf(SslStream tls, TlsServerOptions options, PeerCertificateCheck check, EndPoint client)
    {
        var isMissing = options.ClientCertificates == ClientCertificateMode.Required && tls.RemoteCertificate is null;
        if (check.Rejection is null && !isMissing)
        {
            return HasProtocol(tls) ? null : Failure.ApplicationProtocolMismatch;
        }

        if (_rejections.ShouldLog(out var suppressed))
        {
            TcpLog.ClientRejected(logger, client, check.Rejection ?? "it's missing", suppressed);
        }

        return Failure.AuthenticationFailed;
    }

    private async Task<TcpConnection> ExchangeSettingsAsync(
        Carrier carrier, SslStream tls, TransportConnectionOptions options, PeerCertificateCheck check)
    {
        var route = TcpRoute.Of(carrier.LocalEndPoint, carrier.RemoteEndPoint, tls.IsServer);
        await PeerSettings.SendAsync(tls, options, route, CancellationToken.None).ConfigureAwait(false);
        var settings = await PeerSettings.ReceiveAsync(tls, CancellationToken.None).ConfigureAwait(false);
        var connection = new TcpConnection(carrier, tls, options, settings, check, logger, time);
        connection.Start();
        return connection;
    }

    private async Task DiscardAsync(Task<TcpConnection> late, EndPoint peer)
    {
        try
        {
            var connection = await late.ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            TcpLog.HandshakeFailed(logger, e, peer);
        }
    }

    private sealed class NoIdentityException(string message) : AuthenticationException(message);
}
