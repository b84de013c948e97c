using RpcNet.Transports.Liveness;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class TcpStallTests
{
    [Theory]
    [InlineData(true, 0, 3, true)]
    [InlineData(true, 1, 3, false)] // slow, but it advances
    [InlineData(true, 0, 2, false)] // a very long path
    [InlineData(false, 0, 3, false)] // the peer has no room
    public void Connection_AfterTheTimeout_IsStalledOnlyIfRetransmissionsAchieveNothing(
        bool isWaiting, uint bytesPerCheck, int retransmissions, bool fails)
    {
        var stall = new TcpStall(TimeSpan.FromSeconds(2.5));
        bool HasFailed(uint second) =>
            stall.Check(new TcpProgress(isWaiting, second * bytesPerCheck, retransmissions), TimeSpan.FromSeconds(second)) == DeliveryState.Stalled;

        Assert.Equal([false, false, false, fails], new uint[] { 1, 2, 3, 4 }.Select(HasFailed));
    }

    [Theory]
    [InlineData(4000, 12_000, true)]
    [InlineData(4000, 4000, false)] // half of the packets are lost
    [InlineData(100, 300, false)] // too few to tell
    [InlineData(0, 50_000, false)] // a window that was sent again on a very long path
    public void Connection_ThatAdvances_HasFailedOnlyIfMostOfWhatItSendsIsInVain(uint acknowledged, uint repeated, bool fails)
    {
        var stall = new TcpStall(TimeSpan.FromSeconds(2.5));
        bool HasFailed(uint second) =>
            stall.Check(new TcpProgress(true, second * acknowledged, 0, second * repeated), TimeSpan.FromSeconds(second)) == DeliveryState.Broken;

        Assert.Equal([false, false, false, fails], new uint[] { 1, 2, 3, 4 }.Select(HasFailed));
    }

    [Fact]
    public void Connection_ThatAdvancesAfterAnOutage_IsNotTakenForATrickle()
    {
        var stall = new TcpStall(TimeSpan.FromSeconds(2.5));
        stall.Check(new TcpProgress(true, 0, 1), TimeSpan.Zero);
        Assert.Equal(DeliveryState.Stalled, stall.Check(new TcpProgress(true, 0, 20, 30_000), TimeSpan.FromSeconds(20)));
        Assert.Equal(DeliveryState.Works, stall.Check(new TcpProgress(true, 1500, 0, 45_000), TimeSpan.FromSeconds(20.1)));
    }

    [Theory]
    [InlineData(4, false)] // the network is back, and the next retransmission is on its way
    [InlineData(5, true)]
    public void Connection_WhosePeerIsHeardDuringAStall_HasFailedOnlyIfARetransmissionFailsMeanwhile(int retransmissions, bool fails)
    {
        var stall = new TcpStall(TimeSpan.FromSeconds(2.5));
        stall.Check(new TcpProgress(true, 0, 1), TimeSpan.Zero);
        Assert.Equal(DeliveryState.Stalled, stall.Check(new TcpProgress(true, 0, 3), TimeSpan.FromSeconds(3), wasHeard: true));

        var delivery = stall.Check(new TcpProgress(true, 0, retransmissions), TimeSpan.FromSeconds(5), wasHeard: true);

        Assert.Equal(fails ? DeliveryState.Broken : DeliveryState.Stalled, delivery);
    }
}
