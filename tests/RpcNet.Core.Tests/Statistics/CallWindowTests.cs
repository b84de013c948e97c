using Microsoft.Extensions.Time.Testing;
using RpcNet.Statistics;

namespace RpcNet.Core.Tests.Statistics;

public sealed class CallWindowTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly CallWindow _window;

    public CallWindowTests() => _window = new CallWindow(_time);

    [Theory]
    [InlineData(500, 10)]
    [InlineData(7, 10)]
    [InlineData(1, 50)]
    [InlineData(0.3, 165)]
    [InlineData(0.05, 300)]
    public void Rate_OfSteadyCalls_IsSteady(double perSecond, int seconds)
    {
        Call(perSecond, Math.Max(30, 2 * seconds));

        for (var i = 0; i < 20; i++)
        {
            Call(perSecond, 1 / Math.Min(1, perSecond));
            Assert.InRange(ReadRate(), 0.85 * perSecond, 1.15 * perSecond);
            Assert.InRange(_window.Read().Interval.TotalSeconds, 0.9 * seconds, (1.03 * seconds) + 2);
        }
    }

    [Fact]
    public void Rate_OfTheFirstRareCalls_IsNotOverstated()
    {
        for (var i = 0; i < 5; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(20));
            _window.Add(_time.GetTimestamp(), RpcStatusCode.Ok, hasCallerLeft: false);

            Assert.InRange(ReadRate(), 0.003, 0.051);
        }
    }

    [Theory]
    [InlineData(15)]
    [InlineData(400)]
    public void BusyMethod_ThatStops_SoonShowsOnlyItsStragglers(int busySeconds)
    {
        Call(200, busySeconds);
        _time.Advance(TimeSpan.FromSeconds(3));
        Call(0.25, 12);

        Assert.Equal(3, CountCalls());
    }

    [Fact]
    public void BusyMethod_ThatResumes_ForgetsItsEarlierFailures()
    {
        Call(100, 20, RpcStatusCode.Internal);
        _time.Advance(TimeSpan.FromMinutes(1));
        Call(100, 3);

        Assert.Equal([RpcStatusCode.Ok], _window.Read().ByStatus().Keys);
        Assert.Null(_window.Read().Alarm);
        Assert.InRange(ReadRate(), 90, 110);
    }

    [Fact]
    public void Alarm_IsTheLastFailure_AndKnowsOfLaterSuccesses()
    {
        Call(1, 1);
        Call(1, 5, RpcStatusCode.Unavailable);
        Call(1, 1, RpcStatusCode.Internal);
        Call(1, 1, RpcStatusCode.NotFound);
        _window.Add(startedAt: null, RpcStatusCode.ResourceExhausted, hasCallerLeft: false);
        Assert.Equal((RpcStatusCode.Internal, TimeSpan.FromSeconds(2), false), _window.Read().Alarm);

        Call(1, 1);
        Assert.Equal((RpcStatusCode.Internal, TimeSpan.FromSeconds(3), true), _window.Read().Alarm);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5000)]
    public void Burst_StaysForFiveMinutes(int calls)
    {
        Call(calls, 1, RpcStatusCode.Internal);

        _time.Advance(TimeSpan.FromSeconds(290));
        Assert.Equal(calls, CountCalls());
        Assert.InRange(_window.Read().Alarm!.Value.Age.TotalSeconds, 290, 291);

        _time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal(0, CountCalls());
    }

    [Fact]
    public async Task Calls_CountedWhileSlicesClose_AreNeverLost()
    {
        const int Calls = 100_000;
        var counting = Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Task.Run(() =>
        {
            for (var i = 0; i < Calls; i++)
            {
                _window.Add(_time.GetTimestamp(), RpcStatusCode.Ok, hasCallerLeft: false);
            }
        })));
        while (!counting.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _window.Read();
        }

        await counting;
        Assert.Equal(3 * Calls, _window.ReadAll().ByStatus()[RpcStatusCode.Ok]);
        Assert.Equal(3 * Calls, _window.ReadAll().ByDuration().Values.Sum());
    }

    [Fact]
    public void Sample_OfAFrequentAndARareKind_HasBoth() =>
        Assert.Equal(["a1", "a2", "b1", "c1"], FairSample.Take(["a1", "a2", "a3", "a4", "b1", "a5", "b2", "c1"], static s => s[0], 4));

    private long CountCalls() => _window.Read().ByStatus().Values.Sum();

    private double ReadRate() => CountCalls() / _window.Read().Interval.TotalSeconds;

    private void Call(double perSecond, double seconds, RpcStatusCode status = RpcStatusCode.Ok)
    {
        for (var i = 0; i < Math.Round(perSecond * seconds); i++)
        {
            _window.Add(_time.GetTimestamp(), status, hasCallerLeft: false);
            _time.Advance(TimeSpan.FromSeconds(1 / perSecond));
        }
    }
}
