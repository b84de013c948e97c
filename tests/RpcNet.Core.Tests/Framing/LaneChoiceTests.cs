using Microsoft.Extensions.Time.Testing;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Core.Tests.Framing;

public sealed class LaneChoiceTests : IMeasuredPath
{
    private readonly FakeTimeProvider _time = new();
    private double _roundTripMs = 40;
    private double _losses;
    private int _measurements;

    [Theory]
    [InlineData(40, 5, true)]
    [InlineData(40, 1, true)]
    [InlineData(2, 20, true)]
    [InlineData(40, 0, false)]
    [InlineData(2, 1, false)]
    [InlineData(0.2, 1000, false)]
    public void Lanes_AreAvoided_WhileLossesBlockThemNoticeably(double roundTripMs, double lossesPerSecond, bool avoids)
    {
        _roundTripMs = roundTripMs;
        Assert.Equal(avoids, Run(new LaneChoice(this, _time), seconds: 5, lossesPerSecond));
    }

    [Fact]
    public void Lanes_AfterTheLossesHaveEnded_AreUsedAgain()
    {
        var choice = new LaneChoice(this, _time);
        Assert.True(Run(choice, seconds: 60, lossesPerSecond: 10_000));
        Assert.True(Run(choice, seconds: 5, lossesPerSecond: 0));
        Assert.False(Run(choice, seconds: 30, lossesPerSecond: 0));
    }

    [Fact]
    public void Lanes_AfterOneLoss_AreStillUsed()
    {
        _losses = 1;
        Assert.False(new LaneChoice(this, _time).ShouldAvoidLanes());
    }

    [Fact]
    public void Path_IsMeasured_TenTimesASecond()
    {
        Run(new LaneChoice(this, _time), seconds: 2, lossesPerSecond: 0);
        Assert.InRange(_measurements, 20, 21);
    }

    PathMeasurement IMeasuredPath.MeasurePath()
    {
        _measurements++;
        return new PathMeasurement(TimeSpan.FromMilliseconds(_roundTripMs), (long)_losses);
    }

    private bool Run(LaneChoice choice, int seconds, double lossesPerSecond)
    {
        for (var call = 0; call < 100 * seconds; call++)
        {
            choice.ShouldAvoidLanes();
            _time.Advance(TimeSpan.FromMilliseconds(10));
            _losses += lossesPerSecond / 100;
        }

        return choice.ShouldAvoidLanes();
    }
}
