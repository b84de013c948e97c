using RpcNet.Transports.Ngtcp2.Internal.Congestion;

namespace RpcNet.Transports.Tests.Ngtcp2.Congestion;

public sealed class PacerTests
{
    [Theory]
    [InlineData(100_000)]
    [InlineData(10_000_000)]
    [InlineData(1_000_000_000)]
    public void Sender_ThatAlwaysHasData_SendsAtTheRate(long bytesPerSecond)
    {
        var pacer = new Pacer();
        long sent = 0;
        for (ulong now = 0; now < 10_000_000_000; now = pacer.NextSend)
        {
            var packets = (Math.Max(0, pacer.Fill(now, bytesPerSecond / 1e9)) + 1451) / 1452;
            pacer.OnSent(packets * 1452);
            sent += packets * 1452;
        }

        Assert.InRange(sent / 10.0 / bytesPerSecond, 0.98, 1.02);
    }

    [Fact]
    public void Sender_AfterALongRest_GetsOnlyASmallBurst() =>
        Assert.InRange(new Pacer().Fill(60_000_000_000, bytesPerNanosecond: 0.01), 14_000, 21_000);
}
