using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Transports.Tests.Paths;

/// <summary>The command <c>bottlenecks</c> of RpcNet.CallBenchmarks measures many more lines, beside TCP.</summary>
[Tier(Tier.CI)]
public sealed class SlowLineTests
{
    // CUBIC loses less than 10 % here. A sender that ignores the losses, or BBR in its start phase, loses about half.
    [Theory]
    [TierData(Tier.Nightly, 1, 1_000_000)]
    [InlineData(15, 60_000)]
    public async Task Calls_WithTheDefaultCongestionControl_DoNotFloodTheLine(int calls, int bytes)
    {
        await using var service = await ProxiedService.StartAsync();
        service.Proxy.SetFaults(ProxiedService.SlowLine);

        for (var i = 0; i < calls; i++)
        {
            Assert.Equal(bytes, (await service.Client.ExchangeAsync([], bytes)).Length);
        }

        var packets = service.Proxy.ToClientStatistics;
        Assert.InRange((double)packets.RateLimited / packets.Received, 0, 0.2);
    }

    // The library's clock stands still during a silence, and its pacing depends on that clock.
    [Theory]
    [InlineData(Ngtcp2CongestionControl.Auto, true, true)]
    [TierData(Tier.Nightly, Ngtcp2CongestionControl.Auto, true, false)]
    [TierData(Tier.Nightly, Ngtcp2CongestionControl.Auto, false, true)]
    [TierData(Tier.Nightly, Ngtcp2CongestionControl.Bbr, true, true)]
    [TierData(Tier.Nightly, Ngtcp2CongestionControl.Bbr, true, false)]
    [TierData(Tier.Nightly, Ngtcp2CongestionControl.Bbr, false, true)]
    public async Task PacedStream_AfterAnOutage_GoesOn(Ngtcp2CongestionControl control, bool cutsRequests, bool cutsAnswers)
    {
        var engine = ProxiedService.CreateNgtcp2(control);
        await using var service = await ProxiedService.StartAsync(engine, engine);
        service.Proxy.SetFaults(ProxiedService.SlowLine);
        var echoed = 0;

        await foreach (var item in service.Client.EchoAsync(AsyncEnumerable.Repeat(new byte[10_000], 40)))
        {
            if (++echoed == 5)
            {
                service.Proxy.ToTarget = ProxiedService.SlowLine with { Blackhole = cutsRequests };
                service.Proxy.ToClient = ProxiedService.SlowLine with { Blackhole = cutsAnswers };
                await Task.Delay(TimeSpan.FromSeconds(4));
                service.Proxy.SetFaults(ProxiedService.SlowLine);
            }
        }

        Assert.Equal(40, echoed);
    }
}
