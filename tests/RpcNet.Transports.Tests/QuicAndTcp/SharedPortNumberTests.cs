using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Tests.Ngtcp2;

namespace RpcNet.Transports.Tests.QuicAndTcp;

/// <summary>One engine reaches the server late or never, and the other one gets a refusal first.</summary>
public sealed class SharedPortNumberTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);
    private static readonly TlsIdentity s_untrusted = Testing.TestCertificates.Shared.Server;

    private readonly FakeTimeProvider _time = new();

    public SharedPortNumberTests() => Assert.SkipWhen(TcpTransport.UnsupportedReason is not null, TcpTransport.UnsupportedReason ?? "");

    public enum WebServer
    {
        Http,
        Https,
        HttpsWithoutAlpn,
        HttpsWithTls12,
    }

    public static MatrixTheoryData<WebServer, bool> Cases { get; } = new(Enum.GetValues<WebServer>(), [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Refusal_OfAnotherProgram_DoesNotEndTheOtherAttempt(WebServer web, bool refusesFirstEngine)
    {
        await using var server = await new TcpTransport().ListenAsync(Ngtcp2Pair.ListenerOptions());
        await using var expected = await new TcpTransport().ConnectAsync(Ngtcp2Pair.ConnectOptions(server.LocalEndPoint));
        var late = new TaskCompletionSource<ITransportConnection>();
        var refused = Task.FromException<ITransportConnection>(await GetRefusalAsync(web));

        var connecting = refusesFirstEngine ? RaceAsync(refused, late.Task) : RaceAsync(late.Task, refused);
        await Assert.ThrowsAsync<TimeoutException>(() => connecting.WaitAsync(TimeSpan.FromMilliseconds(50)));
        late.SetResult(expected);

        Assert.Equal(expected.LocalEndPoint, (await connecting.WaitAsync(s_limit)).LocalEndPoint);
    }

    [Fact]
    public async Task Refusal_WhileTheOtherEngineHearsNothing_IsReportedBeforeTheTimeout()
    {
        var refusal = await GetRefusalAsync(WebServer.Https);
        var tcp = new TaskCompletionSource<ITransportConnection>();
        var connecting = RaceAsync(new TaskCompletionSource<ITransportConnection>().Task, tcp.Task);
        _time.Advance(TimeSpan.FromSeconds(9));
        tcp.SetException(refusal);
        var failure = await Assert.ThrowsAsync<TransportException>(() => connecting.WaitAsync(s_limit));
        Assert.Equal(refusal.Error, failure.Error);
        Assert.Equal($"By TCP: {refusal.Message} By QUIC (UDP): No answer.", failure.Message);
    }

    [Fact]
    public async Task UntrustedCertificate_OfAServerWithOurProtocol_IsReportedAtOnce()
    {
        await using var server = await new TcpTransport().ListenAsync(Ngtcp2Pair.ListenerOptions(identity: s_untrusted));
        var refused = new TcpTransport().ConnectAsync(Ngtcp2Pair.ConnectOptions(server.LocalEndPoint)).AsTask();
        var connecting = RaceAsync(new TaskCompletionSource<ITransportConnection>().Task, refused);
        Assert.Equal(TransportError.AuthenticationFailed, (await Assert.ThrowsAsync<TransportException>(() => connecting.WaitAsync(s_limit))).Error);
    }

    private static async Task<TransportException> GetRefusalAsync(WebServer web)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var connecting = new TcpTransport().ConnectAsync(Ngtcp2Pair.ConnectOptions(listener.LocalEndpoint)).AsTask();
        using var client = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(client.GetStream());
        await Record.ExceptionAsync(() => web == WebServer.Http
            ? client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray()).AsTask()
            : tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = CertificateContexts.Of(s_untrusted),
                ApplicationProtocols = web == WebServer.HttpsWithoutAlpn ? null : [SslApplicationProtocol.Http2],
                EnabledSslProtocols = web == WebServer.HttpsWithTls12 ? SslProtocols.Tls12 : SslProtocols.None,
            }));
        return await Assert.ThrowsAsync<TransportException>(() => connecting);
    }

    private Task<ITransportConnection> RaceAsync(Task<ITransportConnection> quic, Task<ITransportConnection> tcp)
    {
        var transport = new QuicAndTcpTransport(new Engine(quic), new Engine(tcp), time: _time);
        var connecting = transport.ConnectAsync(Ngtcp2Pair.ConnectOptions(new IPEndPoint(IPAddress.Loopback, 1))).AsTask();
        _time.Advance(QuicAndTcpTransport.HeadStart);
        return connecting;
    }

    private sealed class Engine(Task<ITransportConnection> outcome) : ITransport
    {
        public string Name => "Scripted";

        public ValueTask<ITransportListener> ListenAsync(TransportListenerOptions options, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();

        public ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken = default) =>
            new(outcome.WaitAsync(cancellationToken));
    }
}
