using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tests.Ngtcp2;

namespace RpcNet.Transports.Tests.Tcp;

[Tier(Tier.System)]
public sealed class SlowPathTests
{
    private static readonly TimeSpan s_roundTrip = TimeSpan.FromSeconds(1.2);
    private static readonly TimeSpan s_keepAlive = TimeSpan.FromSeconds(0.2);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>With too short a round trip, the answer after a rest would seem late and start a new connection.</summary>
    [Fact(Timeout = 60_000)]
    public async Task RoundTrip_WithSeveralPingsUnderWay_IsThatOfThePath()
    {
        var transport = new TcpTransport { AllowTls12 = Needs.Tls12 };
        await using var listener = await transport.ListenAsync(Ngtcp2Pair.ListenerOptions(), Token);
        await using var path = new SlowTcpPath(listener.LocalEndPoint, s_roundTrip / 2);
        var usual = Ngtcp2Pair.ConnectOptions(path.EndPoint);
        var options = new TransportConnectOptions
        {
            ApplicationProtocols = usual.ApplicationProtocols,
            EndPoint = usual.EndPoint,
            Tls = usual.Tls,
            KeepAliveInterval = s_keepAlive,
        };
        await using var connection = await transport.ConnectAsync(options, Token);
        await using var accepted = await listener.AcceptAsync(Token);
        var watch = PeerWatch.Of(connection)!;
        Assert.All([watch, PeerWatch.Of(accepted)!], static w => w.SetTimeouts(w.IdleTimeout, TimeSpan.FromMinutes(1)));

        // The time itself is the subject: several pings leave before the first is answered.
        await Task.Delay(3 * s_keepAlive, Token);
        await Eventually.True(watch.TryRest, Token);

        await Eventually.True(() => watch.RoundTrip > TimeSpan.Zero, Token);
        Assert.InRange(watch.RoundTrip, s_roundTrip, TimeSpan.MaxValue);
    }
}
