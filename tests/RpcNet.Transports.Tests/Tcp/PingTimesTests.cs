using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Tcp;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class PingTimesTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PingTimes _pings;

    public PingTimesTests() => _pings = new PingTimes(TimeSpan.FromSeconds(2.5), _time);

    [Theory]
    [InlineData(10)]
    [InlineData(990)]
    [InlineData(1010)]
    [InlineData(1500)]
    [InlineData(2300)]
    public void RoundTrip_WithAPingAfterEachQuietSecond_IsThatOfThePath(int milliseconds)
    {
        Queue<int> pongs = [];
        var lastSign = 0;
        for (var now = 0; now < 30_000; now += 10)
        {
            if (pongs.TryPeek(out var arrival) && arrival == now)
            {
                lastSign = pongs.Dequeue();
                _pings.OnPong();
                Assert.Contains(_pings.RoundTrip.TotalMilliseconds, new double[] { 0, milliseconds });
            }
            else if (now - lastSign >= 1000)
            {
                lastSign = now;
                _pings.OnPing();
                pongs.Enqueue(now + milliseconds);
            }

            _time.Advance(TimeSpan.FromMilliseconds(10));
        }

        Assert.Equal(milliseconds, _pings.RoundTrip.TotalMilliseconds);
    }

    [Fact]
    public void RoundTrip_AfterOneSlowAnswer_StaysUntilTheNextConfirmsIt()
    {
        Assert.Equal([20, 20, 900], new[] { 20, 900, 900 }.Select(Measure));
    }

    [Fact]
    public void RoundTrip_AfterOnePongForSeveralPings_IsMeasuredOnlyWhenPingsAreRare()
    {
        _pings.OnPing();
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, Measure(500));

        _time.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(20, Measure(20));
    }

    [Fact]
    public void Pong_ThatAnswersNoPing_ChangesNothing()
    {
        _pings.OnPong();
        Assert.Equal(20, Measure(20));

        _pings.OnPong();

        Assert.Equal(10, Measure(10));
    }

    private double Measure(int milliseconds)
    {
        _pings.OnPing();
        _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
        _pings.OnPong();
        return _pings.RoundTrip.TotalMilliseconds;
    }
}
