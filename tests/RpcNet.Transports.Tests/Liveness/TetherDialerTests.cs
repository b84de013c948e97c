using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tests.Liveness;

public sealed class TetherDialerTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(7)]
    [InlineData(19)]
    public async Task KeepAlive_WheneverTheTetherAttached_IsSentAtMultiplesOfTheInterval(int attachedAt)
    {
        var time = new FakeTimeProvider();
        time.Advance(TimeSpan.FromSeconds(attachedAt));
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var dialer = new TetherDialer(new PeerWatch(TimeSpan.FromSeconds(2.5), time) { CanWait = true, Tether = new() }, (IPEndPoint)listener.LocalEndpoint, token: 1, time);
        var running = dialer.RunAsync(end.Token);
        using var peer = await listener.AcceptTcpClientAsync(end.Token);
        await peer.GetStream().ReadExactlyAsync(new byte[Tether.HelloBytes], end.Token);
        peer.GetStream().WriteByte(Tether.Accepted);
        await dialer.FirstAttempt;

        time.Advance(TimeSpan.FromSeconds(40 - attachedAt));
        await end.CancelAsync();
        await running;

        using var reader = new StreamReader(peer.GetStream());
        Assert.Equal("!!", await reader.ReadToEndAsync(TestContext.Current.CancellationToken));
    }
}
