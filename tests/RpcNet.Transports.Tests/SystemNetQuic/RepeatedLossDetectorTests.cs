using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

public sealed class RepeatedLossDetectorTests
{
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan s_interval = s_idleTimeout / 8;

    private readonly RepeatedLossDetector _detector = new();
    private PathCounts _totals;
    private TimeSpan _now;

    [Theory]
    [InlineData(0, 5720, 7, 1, 6)] // one call is sent again and again
    [InlineData(8640, 2860, 4, 0, 4)] // further calls pile up in the send buffer
    [InlineData(8640, 16695, 55, 5, 6)] // small calls get through beside it
    public void LargePacketsAreLost_IsStalledAtTheFourthSample(int written, int sent, int packets, int ackOnly, int lost)
    {
        bool[] verdicts = [.. Enumerable.Range(0, 4).Select(_ => Add(written, sent, packets, ackOnly, lost))];

        Assert.Equal([false, false, false, true], verdicts);
    }

    [Fact]
    public void LossesShowOnlyInSomeSamples_IsStalled()
    {
        Add(written: 0, sent: 5720, packets: 7, ackOnly: 1, lost: 6);
        Add(written: 0, sent: 1430, packets: 2, ackOnly: 0, lost: 0);
        Add(written: 0, sent: 2860, packets: 3, ackOnly: 1, lost: 2);

        Assert.True(Add(written: 0, sent: 2860, packets: 3, ackOnly: 0, lost: 4));
    }

    [Fact]
    public void SmallCallsGetThroughOnlyAtFirst_IsStalled()
    {
        Add(written: 8640, sent: 20080, packets: 80, ackOnly: 0, lost: 8);

        Assert.Contains(true, Enumerable.Range(0, 4).Select(_ => Add(written: 8640, sent: 2860, packets: 4, ackOnly: 0, lost: 4)));
    }

    [Theory]
    [InlineData(10_000, 13_000, 150, 20, 45)] // small calls with 30 % loss
    [InlineData(20_000, 30_000, 24, 3, 6)] // large calls with 25 % loss
    [InlineData(0, 28_000, 20, 0, 6)] // the send buffer drains with 30 % loss
    [InlineData(0, 14_000, 500, 490, 50)] // it drains beside a download whose acknowledgements get lost
    [InlineData(1_180_000, 3_065_000, 2145, 0, 961)] // BBR behind a short queue
    [InlineData(300_000, 1_430_000, 1000, 0, 700)] // and behind a shorter one
    [InlineData(0, 2860, 2, 0, 0)] // the peer is paused
    [InlineData(0, 0, 4, 0, 4)] // only keep-alives are lost
    public void DataGetsThroughOrPeerIsSilent_IsNeverStalled(int written, int sent, int packets, int ackOnly, int lost) =>
        Assert.All(Enumerable.Range(0, 100), _ => Assert.False(Add(written, sent, packets, ackOnly, lost)));

    [Fact]
    public void OutageEnds_ItsLossesAreForgotten()
    {
        Add(written: 0, sent: 140_000, packets: 100, ackOnly: 0, lost: 100);

        Assert.All(Enumerable.Range(0, 20), _ => Assert.False(Add(written: 14_000, sent: 15_400, packets: 11, ackOnly: 0, lost: 1)));
    }

    [Fact]
    public void TwoOutagesFarApart_IsNotStalled()
    {
        Add(written: 0, sent: 140_000, packets: 100, ackOnly: 0, lost: 100);
        _now += s_idleTimeout;

        Assert.False(Add(written: 0, sent: 140_000, packets: 100, ackOnly: 0, lost: 100));
    }

    [Fact]
    public void FewPacketsAreLostInARow_IsNotStalled() =>
        Assert.All(Enumerable.Range(0, 9), _ => Assert.False(Add(written: 0, sent: 1430, packets: 1, ackOnly: 0, lost: 1)));

    private bool Add(int written, int sent, int packets, int ackOnly, int lost)
    {
        _now += s_interval;
        _totals = new PathCounts
        {
            WrittenBytes = _totals.WrittenBytes + written,
            SentBytes = _totals.SentBytes + sent,
            SentPackets = _totals.SentPackets + packets,
            AckOnlyPackets = _totals.AckOnlyPackets + ackOnly,
            LostPackets = _totals.LostPackets + lost,
        };
        return _detector.AddSample(_now, _totals, s_idleTimeout);
    }
}
