using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Transports.Tcp;

/// <summary>The TLS handshake of a carrier.</summary>
internal sealed class TcpHandshake(TlsPolicy policy, ILogger logger, TimeProvider time)
{
    /// <summary>
    /// A TLS record with the alert unrecognized_name (RFC 6066 section 3). SslStream sends none if there's no certificate for a name.
    /// </summary>
    private static readonly byte[] s_unrecognizedName = [21, 3, 3, 0, 2, 2, 112];

    private readonly LogLimiter _rejections = new(time, TimeSpan.FromSeconds(1));

    /// <summary>Runs a handshake until the token is cancelled.</summary>
    public async Task<SecureCarrier> RunAsync(Carrier carrier, Func<Task<SecureCarrier>> handshake, CancellationToken cancellationToken)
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

    public async Task<SecureCarrier> ConnectAsync(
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

            return Describe(carrier, tls, check);
        }
        catch
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task<SecureCarrier> AcceptAsync(Carrier carrier, TransportListenerOptions options, HandshakeTurns.Turn? turn = null)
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
                await Describe(carrier, tls, check).RefuseAsync(failure, CancellationToken.None).ConfigureAwait(false);
                throw new AuthenticationException($"The client was refused: {failure}. {check.Rejection}");
            }

            return Describe(carrier, tls, check);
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

    private static SecureCarrier Describe(Carrier carrier, SslStream tls, PeerCertificateCheck check) => new(carrier, tls)
    {
        IsServer = tls.IsServer,
        Protocol = tls.NegotiatedApplicationProtocol,
        Certificate = tls.RemoteCertificate?.GetRawCertData(),
        Intermediates = check.Intermediates,
    };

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

    private async Task DiscardAsync(Task<SecureCarrier> late, EndPoint peer)
    {
        try
        {
            (await late.ConfigureAwait(false)).Dispose();
        }
        catch (Exception e)
        {
            TcpLog.HandshakeFailed(logger, e, peer);
        }
    }

    private sealed class NoIdentityException(string message) : AuthenticationException(message);
}
