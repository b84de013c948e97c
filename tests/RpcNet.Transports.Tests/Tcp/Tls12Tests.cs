using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using RpcNet.Transports.Tcp;
using RpcNet.Transports.Tests.Ngtcp2;

namespace RpcNet.Transports.Tests.Tcp;

/// <summary>Each system's policy, with the TLS library of this one.</summary>
public sealed class Tls12Tests
{
    private const TlsCipherSuite Cbc = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256;

    private static readonly Dictionary<string, SystemTls> s_systems = new()
    {
        ["Linux"] = SystemTls.Linux,
        ["Windows 11"] = SystemTls.Windows11,
        ["Windows 10"] = SystemTls.Windows10,
        ["macOS"] = SystemTls.MacOS,
    };

    private readonly Warnings _warnings = new();

    public static MatrixTheoryData<string, string> Pairs => new(s_systems.Keys, s_systems.Keys);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Allowed_OnBothSides_ConnectsWithCertificates(string server, string client)
    {
        var identity = TestCertificates.Shared.Client;
        await using var listener = await Create(server, allows: true).ListenAsync(Ngtcp2Pair.ListenerOptions(mode: ClientCertificateMode.Required), Token);

        await using var connection = await Create(client, allows: true).ConnectAsync(Ngtcp2Pair.ConnectOptions(listener.LocalEndPoint, identity), Token);
        await using var accepted = await listener.AcceptAsync(Token);

        Assert.Equal(identity.Certificate.Thumbprint, accepted.RemoteCertificate?.Thumbprint);
        Assert.Equal(Ngtcp2Pair.Protocol, connection.ApplicationProtocol);
    }

    [Theory]
    [InlineData("Linux", SslProtocols.Tls13)]
    [InlineData("Windows 11", SslProtocols.Tls13)]
    [InlineData("Windows 10", SslProtocols.Tls12)]
    [InlineData("macOS", SslProtocols.Tls12)]
    public async Task Allowed_ClientWithBothVersions_GetsTheNewestOfTheServer(string server, SslProtocols expected)
    {
        RequireTls13();
        await using var listener = await Create(server, allows: true).ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);

        await using var tls = await ShakeHandsAsync(listener.LocalEndPoint, SslProtocols.Tls12 | SslProtocols.Tls13, suites: null);

        Assert.Equal(expected, tls.SslProtocol);
    }

    [Theory]
    [InlineData("Windows 10")]
    [InlineData("macOS")]
    public async Task NotAllowed_WithoutTls13_NamesTheSetting(string system)
    {
        var transport = Create(system, allows: false);

        var listening = await Assert.ThrowsAsync<TransportException>(async () => await transport.ListenAsync(Ngtcp2Pair.ListenerOptions(), Token));
        var connecting = await FailAsync(transport, new IPEndPoint(IPAddress.Loopback, 0));

        Assert.All([listening, connecting], static e => Assert.Equal(TransportError.EngineUnavailable, e.Error));
        Assert.Contains("set RpcNet:Transport:AllowTls12 to true", listening.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NotAllowed_OnTheServer_RefusesAndBothSidesNameTheSetting()
    {
        await using var listener = await Create("Linux", allows: false).ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);

        var e = await FailAsync(Create("macOS", allows: true), listener.LocalEndPoint);

        Assert.EndsWith("accepts that only if its RpcNet:Transport:AllowTls12 is true.", e.Message, StringComparison.Ordinal);
        Assert.True(SpinWait.SpinUntil(() => !_warnings.Lines.IsEmpty, TimeSpan.FromSeconds(30)), "The server logs after it has sent its alert.");
        Assert.Contains("set RpcNet:Transport:AllowTls12 to true", Assert.Single(_warnings.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task NotAllowed_BothHaveTls13_ConnectsWithoutAWarning()
    {
        RequireTls13();
        await using var listener = await Create("Linux", allows: false).ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);

        await using var connection = await Create("Linux", allows: false).ConnectAsync(Ngtcp2Pair.ConnectOptions(listener.LocalEndPoint), Token);
        await using var accepted = await listener.AcceptAsync(Token);

        Assert.Empty(_warnings.Lines);
    }

    [Fact]
    public async Task NotAllowed_OnTheClient_RefusesAndNamesTheSetting()
    {
        await using var listener = await Create("Windows 10", allows: true).ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);

        var e = await FailAsync(Create("Linux", allows: false), listener.LocalEndPoint);

        Assert.EndsWith("set RpcNet:Transport:AllowTls12 to true here.", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Windows 10")]
    [InlineData("macOS")]
    public async Task WeakSuite_OfAClient_GetsNoData(string server)
    {
        await using var listener = await Create(server, allows: true).ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);
        var weak = Only(Cbc);

        var e = await Record.ExceptionAsync(async () =>
        {
            await using var tls = await ShakeHandsAsync(listener.LocalEndPoint, SslProtocols.Tls12, weak);
            await tls.ReadExactlyAsync(new byte[1], Token);
        });

        // Windows can only look at the result of the handshake.
        Assert.IsType(server == "macOS" ? typeof(AuthenticationException) : typeof(IOException), e, exactMatch: false);
        Assert.Equal(server == "macOS" ? 0 : 1, _warnings.Lines.Count(static l => l.Contains($"{Cbc}", StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(Systems))]
    public async Task WeakSuite_OfAServer_IsRefused(string client)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = CertificateContexts.Of(TestCertificates.Shared.Server),
            ApplicationProtocols = [Ngtcp2Pair.Protocol],
            EnabledSslProtocols = SslProtocols.Tls12,
            CipherSuitesPolicy = Only(Cbc),
        };
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var failing = FailAsync(Create(client, allows: true), server.LocalEndpoint);
        using var accepted = await server.AcceptTcpClientAsync(Token);
        await using var tls = new SslStream(accepted.GetStream());

        var refusal = await Record.ExceptionAsync(() => tls.AuthenticateAsServerAsync(options, Token));

        Assert.Equal(TransportError.AuthenticationFailed, (await failing).Error);
        Assert.Equal(s_systems[client].CanChooseCipherSuites, refusal is not null);
    }

    public static TheoryData<string> Systems() => [.. s_systems.Keys];

    [Fact]
    public void Refuse_OfAllSuites_AcceptsOnlyEcdheWithAead()
    {
        var policy = new TlsPolicy(SystemTls.Windows10, AllowsTls12: true);

        var accepted = Enum.GetValues<TlsCipherSuite>().Where(s => policy.Refuse(SslProtocols.Tls12, s) is null).ToList();

        Assert.Equal(6, accepted.Count);
        Assert.All(accepted, static s => Assert.Matches("^TLS_ECDHE_(ECDSA|RSA)_WITH_(AES_..._GCM|CHACHA20_POLY1305)_", $"{s}"));
        Assert.NotNull((policy with { AllowsTls12 = false }).Refuse(SslProtocols.Tls12, accepted[0]));
        Assert.NotNull(policy.Refuse(SslProtocols.None, accepted[0]));
    }

    private static void RequireTls13() => Assert.SkipUnless(SystemTls.Current.HasTls13, "This system has no TLS 1.3.");

    private static CipherSuitesPolicy Only(TlsCipherSuite suite)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "A program can't choose cipher suites on Windows.");
        return OperatingSystem.IsWindows() ? throw new PlatformNotSupportedException() : new CipherSuitesPolicy([suite]);
    }

    private static Task<TransportException> FailAsync(TcpTransport client, EndPoint server) =>
        Assert.ThrowsAsync<TransportException>(async () => await client.ConnectAsync(Ngtcp2Pair.ConnectOptions(server), Token));

    private static async Task<SslStream> ShakeHandsAsync(IPEndPoint server, SslProtocols versions, CipherSuitesPolicy? suites)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, Token);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ApplicationProtocols = [Ngtcp2Pair.Protocol],
                EnabledSslProtocols = versions,
                CipherSuitesPolicy = suites,
                RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
            },
            Token);
        return tls;
    }

    private TcpTransport Create(string system, bool allows)
    {
        if (s_systems[system].HasTls13)
        {
            RequireTls13();
        }

        return new TcpTransport(_warnings) { Platform = s_systems[system], AllowTls12 = allows };
    }

    private sealed class Warnings : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => Lines.Clear();
    }
}
