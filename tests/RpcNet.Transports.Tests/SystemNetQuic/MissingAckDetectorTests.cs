using RpcNet.Transports.SystemNetQuic;

namespace RpcNet.Transports.Tests.SystemNetQuic;

public sealed class MissingAckDetectorTests
{
    private readonly MissingAckDetector _detector = new();
    private PathCounts _totals;

    [Fact]
    public void KeepAliveArrivesButNoAck_IsStalledAtTheDeadline()
    {
        Add(0, sent: 2000);
        Add(1, packets: 1);

        Assert.False(Add(1.4));
        Assert.True(Add(1.5));
    }

    [Fact]
    public void AckIsRightBehindThePeersPacket_IsNotStalled()
    {
        Add(0, sent: 2000);

        Assert.False(Add(2, packets: 1));
        Assert.False(Add(2.3, packets: 1, acks: 1));
        Assert.False(Add(2.6, sent: 2000));
        Assert.False(Add(5));
    }

    [Fact]
    public void PeerPausesWithAPacketUnderway_IsNotStalled()
    {
        Add(0, sent: 2000);
        Add(0.3, packets: 1);

        Assert.All(Enumerable.Range(1, 60), second => Assert.False(Add(second, sent: 2000)));
    }

    [Fact]
    public void PeerWakesFromAPause_GetsTimeToAcknowledge()
    {
        Add(0, sent: 2000);
        Add(30, packets: 1);

        Assert.False(Add(30.3));
        Assert.False(Add(31, packets: 1));
        Assert.True(Add(31.5));
    }

    [Fact]
    public void NoDataIsSent_IsNotStalled() => Assert.All(Enumerable.Range(0, 10), second => Assert.False(Add(second, packets: 1)));

    private bool Add(double seconds, int sent = 0, int packets = 0, int acks = 0)
    {
        _totals = new PathCounts
        {
            SentBytes = _totals.SentBytes + sent,
            ReceivedPackets = _totals.ReceivedPackets + packets,
            ReceivedAcks = _totals.ReceivedAcks + acks,
        };
        return _detector.AddSample(TimeSpan.FromSeconds(seconds), _totals, idleTimeout: TimeSpan.FromSeconds(2.5));
    }
}
