using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Testing;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.QuicAndTcp;

/// <summary>Which protocol a client uses, by what the network lets through.</summary>
public sealed class QuicAndTcpTests : IAsyncLifetime
{
    private static readonly SslApplicationProtocol Alpn = new("rpcnet-tests/1");

    private readonly TransportPath _noAnswer = new("tcp", TransportError.HandshakeTimeout);
    private readonly FakeTimeProvider _time = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private readonly List<IAsyncDisposable> _owned = [];
    private QuicAndTcpTransport _client = null!;

    public ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Ngtcp2Transport.UnsupportedReason is not null, Ngtcp2Transport.UnsupportedReason ?? "");
        _client = new QuicAndTcpTransport(new Ngtcp2Transport(), new TcpTransport(), time: _time);
        return default;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var owned in Enumerable.Reverse(_owned))
        {
            await owned.DisposeAsync();
        }

        _limit.Dispose();
    }

    [Fact]
    public async Task Server_WithBoth_IsReachedByQuic_AndServesClientsOfEither()
    {
        var listener = await ListenAsync(new QuicAndTcpTransport(new Ngtcp2Transport(), new TcpTransport()));
        Assert.Equal(TransportPath.Quic, (await ConnectAsync(_client, listener)).Path);
        Assert.Equal(TransportPath.Quic, (await ConnectAsync(new Ngtcp2Transport(), listener)).Path);
        Assert.Equal(TransportPath.Tcp, (await ConnectAsync(new TcpTransport(), listener)).Path);
    }

    [Fact]
    public async Task Server_WithTcpAlone_IsReachedWithoutAWait()
    {
        // The clock stands still, so the head start never ends.
        var connection = await ConnectAsync(_client, await ListenAsync(new TcpTransport()));
        Assert.Equal(new TransportPath("tcp", TransportError.ConnectionRefused), connection.Path);
    }

    [Fact]
    public async Task Server_WhoseTcpPortIsTaken_ServesQuic()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var listener = await ListenAsync(_client, (IPEndPoint)other.LocalEndpoint);
        Assert.Equal(other.LocalEndpoint, listener);
        Assert.Equal(TransportPath.Quic, (await ConnectAsync(_client, listener)).Path);
    }

    [Fact]
    public async Task Network_ThatDropsUdp_CostsTheFirstConnectionTheHeadStartAndTheNextNothing()
    {
        var listener = await ListenAsync(new TcpTransport());
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silent.Bind(listener);

        await AssertWaitsForHeadStartAsync(listener);
        Assert.Equal(_noAnswer, (await ConnectAsync(_client, listener)).Path);

        _time.Advance(QuicAndTcpTransport.Memory);
        await AssertWaitsForHeadStartAsync(listener);
    }

    [Fact]
    public async Task Server_ThatIsGone_IsRefusedByBoth()
    {
        var listener = await ListenAsync(new TcpTransport());
        await _owned[0].DisposeAsync();
        var e = await Assert.ThrowsAsync<TransportException>(() => ConnectAsync(_client, listener));
        Assert.Equal(TransportError.ConnectionRefused, e.Error);
    }

    [Fact]
    public async Task Proxy_WithoutABackend_IsReportedWithWhatEachProtocolMet()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var connecting = ConnectAsync(_client, (IPEndPoint)proxy.LocalEndpoint);
        (await proxy.AcceptSocketAsync(_limit.Token)).Dispose();

        var e = await Assert.ThrowsAsync<TransportException>(() => connecting);
        Assert.Equal(TransportError.ConnectionRefused, e.Error);
        Assert.Contains("By QUIC (UDP): Nobody listens", e.Message, StringComparison.Ordinal);
        Assert.Contains($"By TCP: {proxy.LocalEndpoint} accepted the connection, but closed it", e.Message, StringComparison.Ordinal);
    }

    private async Task AssertWaitsForHeadStartAsync(IPEndPoint listener)
    {
        var connecting = ConnectAsync(_client, listener);
        Assert.False(connecting.IsCompleted);
        _time.Advance(QuicAndTcpTransport.HeadStart);
        Assert.Equal(_noAnswer, (await connecting).Path);
    }

    private async Task<IPEndPoint> ListenAsync(ITransport transport, IPEndPoint? at = null)
    {
        var listener = await transport.ListenAsync(
            new TransportListenerOptions
            {
                EndPoint = at ?? new IPEndPoint(IPAddress.Loopback, 0),
                ApplicationProtocols = [Alpn],
                Tls = new TlsServerOptions { SelectIdentity = static _ => TestCertificates.Shared.Server },
            },
            _limit.Token);
        _owned.Add(listener);
        return listener.LocalEndPoint;
    }

    private async Task<ITransportConnection> ConnectAsync(ITransport transport, IPEndPoint server)
    {
        var connection = await transport.ConnectAsync(
            new TransportConnectOptions
            {
                EndPoint = server,
                ApplicationProtocols = [Alpn],
                HandshakeTimeout = TimeSpan.FromSeconds(50),
                Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            },
            _limit.Token);
        _owned.Add(connection);
        return connection;
    }
}
