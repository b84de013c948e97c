using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Testing;
using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

/// <summary>Some versions of msquic crash if a certificate is accepted after its connection has ended.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
public sealed class LateValidationTests
{
    private const int ServingOnlyTcp = 1313;

    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-late/1");
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("2.3.12", ClientCertificateMode.Requested, false)]
    [InlineData("2.4.19", ClientCertificateMode.Requested, true)]
    [InlineData("2.5.9", ClientCertificateMode.Required, true)]
    [InlineData("2.5.9", ClientCertificateMode.None, false)]
    [InlineData("2.5.10", ClientCertificateMode.Requested, false)]
    [InlineData("2.6.0", ClientCertificateMode.Requested, false)]
    [InlineData(null, ClientCertificateMode.Requested, true)]
    public async Task QuicAndTcp_WhereMsQuicMayCrash_ServesOnlyTcp(string? library, ClientCertificateMode mode, bool onlyTcp)
    {
        var log = new EngineLog();
        var quic = new SystemNetQuicTransport { Support = new(MsQuicSupportTests.Parse(library), 10, HasMembers: true) };
        var tcp = new TcpTransport { AllowTls12 = Needs.Tls12 };

        var listening = new QuicAndTcpTransport(quic, tcp, log).ListenAsync(CreateListenerOptions(mode), Token).AsTask();

        if (!onlyTcp && !SystemNetQuicTransport.IsSupported)
        {
            Assert.Equal(TransportError.EngineUnavailable, (await Assert.ThrowsAsync<TransportException>(() => listening)).Error);
            return;
        }

        await using var listener = await listening;
        await using var client = await tcp.ConnectAsync(CreateConnectOptions(listener.LocalEndPoint), Token);
        Assert.Equal(onlyTcp, listener is not Transports.QuicAndTcp.JointListener);
        Assert.Equal(onlyTcp, log.Warnings.Contains(ServingOnlyTcp));
    }

    /// <summary>If this test fails, the process dies.</summary>
    [Theory]
    [Tier(Tier.CI)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Certificate_AcceptedAfterTheConnectionEnded_IsIgnored(bool byServer)
    {
        var support = MsQuicSupport.Current;
        Assert.SkipUnless(support.Library >= new Version(2, 4), "The test needs msquic 2.4 or later.");
        var ended = new TaskCompletionSource<SafeHandle>(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = CreateListenerOptions(ClientCertificateMode.Requested);
        var check = new PeerCertificateCheck(static _ => null, targetHost: null, options.EndPoint, acceptAbsent: true);
        var server = NativeOptions.ForServer(options, options.EndPoint, "localhost", check, support, NullLogger.Instance);
        var listenerOptions = new QuicListenerOptions
        {
            ListenEndPoint = options.EndPoint,
            ApplicationProtocols = [s_alpn],
            ConnectionOptionsCallback = (_, _, _) => new(server),
        };
        await using var listener = await QuicListener.ListenAsync(listenerOptions, Token);
        var target = listener.LocalEndPoint;
        var client = NativeOptions.ForClient(CreateConnectOptions(target), "localhost", target, check, support);
        if (byServer)
        {
            server.ServerAuthenticationOptions.RemoteCertificateValidationCallback += EndFirstConnection;
        }
        else
        {
            client.ClientAuthenticationOptions.RemoteCertificateValidationCallback += EndFirstConnection;
        }

        var first = Record.ExceptionAsync(async () =>
        {
            // A client that leaves at once may not send its certificate.
            await using var connection = await QuicConnection.ConnectAsync(client, Token);
            await ended.Task;
        });
        var handle = await ended.Task.WaitAsync(s_limit, Token);
        await first;

        await using var second = await QuicConnection.ConnectAsync(client, Token);
        handle.DangerousRelease();
        Assert.Equal(s_alpn, second.NegotiatedApplicationProtocol);

        bool EndFirstConnection(object sender, object? certificate, object? chain, SslPolicyErrors errors)
        {
            if (!ended.Task.IsCompleted)
            {
                ended.SetResult(EndAndKeepHandle((QuicConnection)sender));
            }

            return true;
        }
    }

    /// <summary>.NET closes the handle a moment after the end. Only a result within that moment reaches msquic.</summary>
    private static SafeHandle EndAndKeepHandle(QuicConnection connection)
    {
        var field = typeof(QuicConnection).GetField("_handle", BindingFlags.NonPublic | BindingFlags.Instance)!;
        var handle = (SafeHandle)field.GetValue(connection)!;
        var isHeld = false;
        handle.DangerousAddRef(ref isHeld);
        connection.DisposeAsync().AsTask().GetAwaiter().GetResult();
        return handle;
    }

    private static TransportListenerOptions CreateListenerOptions(ClientCertificateMode mode) => new()
    {
        EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
        ApplicationProtocols = [s_alpn],
        HandshakeTimeout = s_limit,
        Tls = new TlsServerOptions
        {
            SelectIdentity = static _ => TestCertificates.Shared.Server,
            ClientCertificates = mode,
            ValidateClient = TestCertificates.Shared.Trust,
        },
    };

    private static TransportConnectOptions CreateConnectOptions(EndPoint server) => new()
    {
        EndPoint = server,
        ApplicationProtocols = [s_alpn],
        HandshakeTimeout = s_limit,
        Tls = new TlsClientOptions
        {
            TargetHost = "localhost",
            SelectIdentity = static () => TestCertificates.Shared.Client,
            ValidateServer = TestCertificates.Shared.Trust,
        },
    };
}
