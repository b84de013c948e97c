using RpcNet.Transports.Ngtcp2.Internal.Connections;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class PacketSizeLimitTests
{
    private const ulong Second = 1_000_000_000;

    private readonly PacketSizeLimit _limit = new();
    private ulong _now = Second;

    [Fact]
    public void Limit_WhileLargePacketsKeepFailing_LastsLongerEachTime() =>
        Assert.Equal([1, 8, 64, 512, 512], Enumerable.Range(0, 5).Select(_ => FailAndCountSeconds()));

    [Fact]
    public void Limit_AfterLargePacketsHaveWorked_IsShortAgain()
    {
        FailAndCountSeconds();
        FailAndCountSeconds();
        Assert.True(_limit.IsConfirmed);

        _limit.OnLargePacket(_now);
        _limit.OnDelivery(_now + (2 * Second), deliveredUntil: _now + Second);
        Assert.Equal(1, FailAndCountSeconds());
    }

    [Fact]
    public void Limit_AfterOnlySmallPacketsHaveWorked_IsLonger()
    {
        FailAndCountSeconds();
        _now += 1000 * Second;
        _limit.OnDelivery(_now, deliveredUntil: _now);
        Assert.Equal(8, FailAndCountSeconds());
    }

    [Fact]
    public void Limit_AtStallsWithoutLargePackets_StaysShort() =>
        Assert.Equal([1, 1, 1], Enumerable.Range(0, 3).Select(_ => FailAndCountSeconds(withLargePacket: false)));

    private int FailAndCountSeconds(bool withLargePacket = true)
    {
        if (withLargePacket)
        {
            _limit.OnLargePacket(_now);
        }

        _limit.OnFailure(_now);
        var seconds = 0;
        for (; _limit.IsActive; seconds++)
        {
            _now += Second;
            _limit.OnDelivery(_now, deliveredUntil: _now);
        }

        return seconds;
    }
}
