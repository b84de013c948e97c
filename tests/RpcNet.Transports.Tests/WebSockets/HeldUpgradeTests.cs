using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Testing;

namespace RpcNet.Transports.Tests.WebSockets;

public sealed class HeldUpgradeTests
{
    [Fact]
    public async Task Connect_UpgradeIsNeverAnswered_DialsFourTimesAndFailsAfterAMinute()
    {
        var token = TestContext.Current.CancellationToken;
        var time = new FakeTimeProvider();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var route = new WebSocketEndPoint(new Uri($"ws://{listener.LocalEndpoint}/rpc"), new TcpTransport(time: time));
        var options = new TransportConnectOptions
        {
            EndPoint = route,
            Tls = new TlsClientOptions { ValidateServer = TestCertificates.Shared.Trust },
            ApplicationProtocols = [new("test")],
            HandshakeTimeout = TimeSpan.FromSeconds(5),
        };
        var connecting = route.ConnectAsync(options, token).AsTask();

        List<StreamReader> requests = [];
        foreach (var seconds in new[] { 5, 10, 20, 25 })
        {
            var socket = await Eventually.Soon(listener.AcceptSocketAsync(token).AsTask());
            requests.Add(new StreamReader(new NetworkStream(socket, ownsSocket: true)));
            await requests[^1].ReadLineAsync(token);
            Assert.False(connecting.IsCompleted);
            time.Advance(TimeSpan.FromSeconds(seconds));
        }

        var failure = await Assert.ThrowsAsync<TransportException>(() => Eventually.Soon(connecting));
        Assert.Contains("didn't open within 60 s", failure.Message);
        Assert.False(listener.Pending());
        foreach (var request in requests)
        {
            await Eventually.Soon(Record.ExceptionAsync(() => request.ReadToEndAsync(token)).AsTask());
            request.Dispose();
        }
    }
}
