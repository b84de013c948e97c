using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using RpcNet.Testing;
using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Liveness;
using RpcNet.Transports.SystemNetQuic;
using RpcNet.Transports.Tests.Hostile;

namespace RpcNet.Transports.Tests.SystemNetQuic;

/// <summary>What the engine does through msquic's own parameters. These tests run alone, because some apply to the process.</summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
[CollectionDefinition(nameof(MsQuicParametersTests), DisableParallelization = true)]
[Collection(nameof(MsQuicParametersTests))]
[Tier(Tier.CI)]
public sealed class MsQuicParametersTests
{
    private const int RetryPacket = 0xf0;

    private static readonly SslApplicationProtocol s_alpn = new("rpcnet-parameters/1");
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 511)]
    [InlineData(64, 7)]
    [InlineData(4096, 1)]
    public void HandshakeLimit_OnAnyMachine_IsAbout8MiBAndNeverZero(long gibibytes, int share) =>
        Assert.Equal(share, HandshakeLimit.GetShare(gibibytes << 30));

    [Fact]
    public async Task Listen_LowersTheHandshakeLimit_AndNeverRaisesIt()
    {
        using var restore = SaveHandshakeLimit();
        MsQuicParameters.TrySetRetryMemoryLimit(ushort.MaxValue);

        await (await ListenAsync(new SystemNetQuicTransport())).DisposeAsync();
        Assert.Equal(HandshakeLimit.GetShare(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes), MsQuicParameters.GetRetryMemoryLimit());

        MsQuicParameters.TrySetRetryMemoryLimit(0);
        await (await ListenAsync(new SystemNetQuicTransport())).DisposeAsync();
        Assert.Equal((ushort)0, MsQuicParameters.GetRetryMemoryLimit());
    }

    [Fact]
    public async Task AlwaysRetries_FirstPacketGetsARetry_AndAClientConnects()
    {
        using var restore = SaveHandshakeLimit();
        var transport = new SystemNetQuicTransport { AlwaysRetries = true };
        var forge = await InitialForge.CreateAsync(transport, s_alpn);
        await using var listener = await ListenAsync(transport);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var answer = new byte[2000];

        await socket.SendToAsync(forge.Next(), listener.LocalEndPoint);
        await socket.ReceiveAsync(answer).WaitAsync(s_limit);

        Assert.Equal(RetryPacket, answer[0] & 0xf0);
        await using var client = await ConnectAsync(transport, listener.LocalEndPoint, s_limit);
        Assert.Equal(s_alpn, client.ApplicationProtocol);
    }

    [Theory]
    [InlineData("0.0.0.0", true, false, 1207)]
    [InlineData("0.0.0.0", true, true, null)]
    [InlineData("0.0.0.0", false, true, 1205)]
    [InlineData("127.0.0.1", false, false, null)]
    public void WarnOfFloods_OnlyWhereForgedPacketsCanStartHandshakes(string address, bool isLimited, bool alwaysRetries, int? expected)
    {
        var log = new EngineLog();
        var transport = new SystemNetQuicTransport(log) { AlwaysRetries = alwaysRetries };

        transport.WarnOfFloods(new IPEndPoint(IPAddress.Parse(address), 7000), isLimited);

        Assert.Equal(expected, log.Warnings.Cast<int?>().SingleOrDefault());
    }

    [Fact]
    public async Task Bbr_BothSidesSelectIt_AndDataFlows()
    {
        SkipWithoutMsQuic();
        var log = new EngineLog();
        var transport = new SystemNetQuicTransport(log) { UsesBbr = true };
        await using var listener = await ListenAsync(transport);
        await using var client = await ConnectAsync(transport, listener.LocalEndPoint, s_limit);
        await using var server = await listener.AcceptAsync().AsTask().WaitAsync(s_limit);

        await Ngtcp2.Ngtcp2PacketTests.EchoAsync(client, server).WaitAsync(s_limit);

        Assert.Empty(log.Warnings);
    }

    [Fact]
    public async Task Bbr_NobodyAnswers_FailsWithHandshakeTimeout()
    {
        SkipWithoutMsQuic();
        using var nobody = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0));

        var e = await Assert.ThrowsAsync<TransportException>(
            () => ConnectAsync(new SystemNetQuicTransport { UsesBbr = true }, nobody.LocalEndPoint!, TimeSpan.FromMilliseconds(100)));

        Assert.Equal(TransportError.HandshakeTimeout, e.Error);
    }

    [Fact]
    public async Task MeasurePath_OnALossyPath_CountsLossesUntilTheConnectionEnds()
    {
        SkipWithoutMsQuic();
        var transport = new SystemNetQuicTransport();
        var delay = TimeSpan.FromMilliseconds(5);
        await using var listener = await ListenAsync(transport);
        await using var proxy = new UdpFaultProxy(listener.LocalEndPoint);
        proxy.SetFaults(new UdpFaults { Delay = delay });
        await using var client = await ConnectAsync(transport, proxy.EndPoint, s_limit);
        await using var server = await listener.AcceptAsync().AsTask().WaitAsync(s_limit);
        proxy.ToTarget = new UdpFaults { Delay = delay, LossRate = 0.1 };
        var path = (IMeasuredPath)client;

        using var limit = new CancellationTokenSource(s_limit);
        while (path.MeasurePath().PacketsLost < 5)
        {
            await Ngtcp2.Ngtcp2PacketTests.EchoAsync(client, server).WaitAsync(limit.Token);
        }

        var measurement = path.MeasurePath();
        Assert.InRange(measurement.RoundTrip, delay, s_limit);
        await client.CloseAsync(0).AsTask().WaitAsync(s_limit);
        Assert.Equal(default, path.MeasurePath());
    }

    [Theory]
    [InlineData(11, true)]
    [InlineData(99, false)]
    public async Task Connections_OnAnyRuntime_CarryData_AndOnlyACheckedOneWatchesPeers(int runtime, bool isChecked)
    {
        SkipWithoutMsQuic();
        var log = new EngineLog();
        var transport = new SystemNetQuicTransport(log) { Support = new(new Version(2, 5, 10), runtime, HasMembers: true) };
        await using var listener = await ListenAsync(transport);
        await using var client = await ConnectAsync(transport, listener.LocalEndPoint, s_limit, defersIdleTimeout: true);
        await using var server = await listener.AcceptAsync().AsTask().WaitAsync(s_limit);

        await Ngtcp2.Ngtcp2PacketTests.EchoAsync(client, server).WaitAsync(s_limit);

        Assert.Equal(isChecked, ((IWatchedConnection)client).Watch is not null);
        Assert.Equal(isChecked ? [] : [1208], log.Warnings.ToArray());
    }

    private static void SkipWithoutMsQuic() =>
        Assert.SkipUnless(SystemNetQuicTransport.IsSupported, SystemNetQuicTransport.UnsupportedReason ?? "");

    private static SavedLimit SaveHandshakeLimit()
    {
        SkipWithoutMsQuic();
        return new SavedLimit(Assert.NotNull(MsQuicParameters.GetRetryMemoryLimit()));
    }

    private static Task<ITransportListener> ListenAsync(SystemNetQuicTransport transport) =>
        transport.ListenAsync(new TransportListenerOptions
        {
            EndPoint = new IPEndPoint(IPAddress.Loopback, 0),
            ApplicationProtocols = [s_alpn],
            IdleTimeout = s_limit,
            Tls = new TlsServerOptions { SelectIdentity = _ => TestCertificates.Shared.Server },
        }).AsTask();

    private static Task<ITransportConnection> ConnectAsync(
        SystemNetQuicTransport transport, EndPoint endPoint, TimeSpan timeout, bool defersIdleTimeout = false) =>
        transport.ConnectAsync(new TransportConnectOptions
        {
            EndPoint = endPoint,
            ApplicationProtocols = [s_alpn],
            IdleTimeout = s_limit,
            HandshakeTimeout = timeout,
            DefersIdleTimeout = defersIdleTimeout,
            Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
        }).AsTask().WaitAsync(s_limit);

    private sealed class SavedLimit(ushort limit) : IDisposable
    {
        public void Dispose() => MsQuicParameters.TrySetRetryMemoryLimit(limit);
    }
}
