using RpcNet.Testing.FaultProxy;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Peer;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>With real losses, the side whose packets are lost leaves the lanes.</summary>
[Tier(Tier.CI)]
public sealed class LossyPathTests
{
    [Theory]
    [InlineData("Ngtcp2", true)]
    [InlineData("Ngtcp2", false)]
    [InlineData("SystemNetQuic", true)]
    [InlineData("SystemNetQuic", false)]
    public async Task SmallCalls_WhenOneDirectionLosesPackets_GetStreamsOfTheirOwn(string engine, bool losesRequests)
    {
        var lack = engine == "Ngtcp2" ? Ngtcp2Transport.UnsupportedReason : SystemNetQuicTransport.UnsupportedReason;
        Assert.SkipWhen(lack is not null, lack ?? "");

        ITransport CreateEngine() => engine == "Ngtcp2" ? ProxiedService.CreateNgtcp2() : new SystemNetQuicTransport();
        var server = new CountingTransport(CreateEngine());
        var client = new CountingTransport(CreateEngine());
        await using var service = await ProxiedService.StartAsync(server, client);
        var proxy = service.Proxy;
        var clean = new UdpFaults { Delay = TimeSpan.FromMilliseconds(10) };
        proxy.SetFaults(clean);
        var sizes = service.Client;
        await sizes.ExchangeAsync([], 0);
        var sender = losesRequests ? client : server;
        var before = sender.OpenedStreams;
        Assert.InRange(before, 2, 3); // the control stream and the lanes

        proxy.ToTarget = losesRequests ? clean with { LossRate = 0.1 } : clean;
        proxy.ToClient = losesRequests ? clean : clean with { LossRate = 0.1 };
        for (var round = 0; round < 300 && sender.OpenedStreams < before + 100; round++)
        {
            await CallAsync(sizes);
        }

        Assert.InRange(sender.OpenedStreams, before + 100, int.MaxValue);
    }

    private static async Task CallAsync(ISizes sizes)
    {
        var answers = await Task.WhenAll(Enumerable.Range(1000, 10).Select(bytes => sizes.ExchangeAsync(new byte[1000], bytes).AsTask()));
        Assert.Equal(Enumerable.Range(1000, 10), answers.Select(static a => a.Length));
    }
}
