using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Numerics;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>Converts the options for System.Net.Quic.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class NativeOptions
{
    // The number of outgoing bidirectional streams that the connection's window has room for.
    private const int LocalStreams = 1024;

    public static QuicClientConnectionOptions ForClient(
        TransportConnectOptions options, string host, IPEndPoint target, PeerCertificateCheck check, MsQuicSupport support)
    {
        var native = new QuicClientConnectionOptions
        {
            RemoteEndPoint = target,
            ClientAuthenticationOptions = new SslClientAuthenticationOptions
            {
                ApplicationProtocols = [.. options.ApplicationProtocols],
                TargetHost = options.Tls.TargetHost ?? host,
                RemoteCertificateValidationCallback = check.Accept,
                CertificateChainPolicy = PeerCertificateCheck.CreateChainPolicy(),
                ClientCertificateContext = options.Tls.SelectIdentity?.Invoke() is { } identity ? CertificateContexts.Of(identity) : null,
            },
        };
        Apply(options, native, support);
        return native;
    }

    public static QuicServerConnectionOptions ForServer(
        TransportListenerOptions options,
        IPEndPoint client,
        string serverName,
        PeerCertificateCheck check,
        MsQuicSupport support,
        ILogger logger)
    {
        var name = ServerNames.FromClient(UnderscoreNames.Unescape(serverName));
        if (options.Tls.SelectIdentity(name) is not { } identity)
        {
            SystemNetQuicLog.NoIdentity(logger, client, name);
            throw new AuthenticationException($"The server has no certificate for the name '{name}'.");
        }

        var mode = options.Tls.ClientCertificates;
        var native = new QuicServerConnectionOptions
        {
            ServerAuthenticationOptions = new SslServerAuthenticationOptions
            {
                ApplicationProtocols = [.. options.ApplicationProtocols],
                ServerCertificateContext = CertificateContexts.Of(identity),
                CertificateChainPolicy = PeerCertificateCheck.CreateChainPolicy(),

                // This only asks for a certificate. The callback decides whether the client needs one.
                ClientCertificateRequired = mode != ClientCertificateMode.None,
                RemoteCertificateValidationCallback = mode == ClientCertificateMode.None
                    ? null
                    : (sender, certificate, chain, errors) =>
                    {
                        if (support is { MayCrashOnLateValidation: true, ReachesConnections: true })
                        {
                            MsQuicParameters.EndValidationWithConnection((QuicConnection)sender);
                        }

                        var accepted = check.Accept(sender, certificate, chain, errors);
                        if (check.Rejection is { } reason)
                        {
                            SystemNetQuicLog.ClientRejected(logger, client, reason);
                        }

                        return accepted;
                    },
            },
        };
        Apply(options, native, support);
        return native;
    }

    /// <summary>
    /// msquic increases a stream's window while its reader keeps up, and counts unread data against the connection's window. So the
    /// connection's window includes the initial window of each stream, and unread streams can't block the others.
    /// </summary>
    public static int GetConnectionWindow(TransportConnectionOptions options)
    {
        var streams = Math.Max(options.MaxInboundBidirectionalStreams, LocalStreams);
        var bytes = (ulong)options.ConnectionReceiveWindow + ((ulong)streams * (ulong)PowerOfTwo(options.GuaranteedStreamWindow));
        return (int)Math.Min(1 << 30, BitOperations.RoundUpToPowerOf2(bytes));
    }

    private static void Apply(TransportConnectionOptions options, QuicConnectionOptions native, MsQuicSupport support)
    {
        var first = PowerOfTwo(options.GuaranteedStreamWindow);
        (native.IdleTimeout, native.KeepAliveInterval) = Silence(options.IdleTimeout, options.KeepAliveInterval);
        if (SilenceMonitor.IsUsedFor(options, support))
        {
            native.IdleTimeout = Timeout.InfiniteTimeSpan;
        }

        native.HandshakeTimeout = options.HandshakeTimeout;
        native.DefaultStreamErrorCode = options.DefaultStreamErrorCode;
        native.DefaultCloseErrorCode = options.DefaultCloseErrorCode;
        native.MaxInboundBidirectionalStreams = options.MaxInboundBidirectionalStreams;
        native.MaxInboundUnidirectionalStreams =
            options.MaxInboundBidirectionalStreams == 0 && options.MaxInboundUnidirectionalStreams == 0
                ? 1
                : options.MaxInboundUnidirectionalStreams;
        native.InitialReceiveWindowSizes = new QuicReceiveWindowSizes
        {
            Connection = GetConnectionWindow(options),
            LocallyInitiatedBidirectionalStream = first,
            RemotelyInitiatedBidirectionalStream = first,
            UnidirectionalStream = PowerOfTwo(options.StreamReceiveWindow),
        };
    }

    // System.Net.Quic requires powers of two. This rounds down.
    private static int PowerOfTwo(int value) => 1 << BitOperations.Log2((uint)value);

    /// <summary>
    /// msquic restarts its idle timer when it sends a keep-alive (RFC 9000 section 10.1). If the peer fails right after it has responded, the
    /// connection ends after the idle timeout plus the keep-alive interval. So both are reduced to add up to the configured idle timeout.
    /// </summary>
    internal static (TimeSpan Idle, TimeSpan KeepAlive) Silence(TimeSpan idle, TimeSpan keepAlive)
    {
        if (idle == Timeout.InfiniteTimeSpan || keepAlive == Timeout.InfiniteTimeSpan)
        {
            return (idle, keepAlive);
        }

        var interval = keepAlive < idle / 5 ? keepAlive : idle / 5;
        return (idle - interval, interval);
    }
}
