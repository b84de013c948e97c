using RpcNet.Transports.Tcp;
using static RpcNet.Transports.Tcp.ResumptionStep;

namespace RpcNet.Transports.Tests.Tcp;

public sealed class ResumptionTests
{
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(2.5);

    private readonly Resumption _client = new(isClient: true, s_idleTimeout);

    [Fact]
    public void Client_WhileItHearsTheServer_DoesNothing() => Assert.Equal((Wait, TimeSpan.MaxValue), _client.Check(At(9), silence: null));

    [Fact]
    public void Client_AfterABreak_DialsAtOnceAndOnlyOnce()
    {
        _client.OnBroken(At(1), acknowledged: 0);

        Assert.Equal(Dial, _client.Check(At(1), silence: null).Step);
        Assert.Equal((Wait, At(4)), _client.Check(At(2), silence: null));
    }

    [Fact]
    public void Client_WhoseDialsFail_SlowsDownAndGivesUpAfterFiveSeconds()
    {
        _client.OnBroken(At(0), acknowledged: 0);

        var (dials, end) = Run(_client, silentSince: null, isRefused: false);

        Assert.Equal(Resumption.Patience, end);
        Assert.InRange(dials.Count, 10, 60);
        Assert.All(dials.Zip(dials.Skip(1)), static pair => Assert.True(pair.Second - pair.First <= At(0.021) + (pair.Second / 4)));
    }

    [Fact]
    public void Client_WhoseEarlierDialHangs_GetsItsTimeAfterThatDial()
    {
        Assert.Equal(Dial, _client.Check(At(0), silence: s_idleTimeout).Step);
        _client.OnBroken(At(0.1), acknowledged: 0);
        _client.OnDialEnded(isRefused: false);

        Assert.Equal(Dial, _client.Check(At(5), silence: null).Step);
        Assert.Equal((Wait, At(4)), _client.Check(At(6), silence: null));
    }

    [Fact]
    public void Client_RefusedAfterABreak_GivesUpAtOnce()
    {
        _client.OnBroken(At(0), acknowledged: 0);

        Assert.Equal(At(0), Run(_client, silentSince: null, isRefused: true).End);
    }

    [Fact]
    public void Client_RefusedBesideASilentCarrier_KeepsTryingRarely()
    {
        var (dials, end) = Run(_client, silentSince: At(-2), isRefused: true);

        Assert.Null(end);
        Assert.InRange(dials.Count, 10, 25);
    }

    [Fact]
    public void Server_AfterABreak_NeverDialsAndOutwaitsItsClient()
    {
        var server = new Resumption(isClient: false, s_idleTimeout);
        server.OnBroken(At(0), acknowledged: 0);

        var (dials, end) = Run(server, silentSince: At(0), isRefused: false);

        Assert.Empty(dials);
        Assert.Equal(Resumption.Patience + s_idleTimeout, end);
    }

    [Theory]
    [InlineData(0, GiveUp)]
    [InlineData(1, Dial)]
    internal void Break_OfANewCarrier_GetsNewTimeOnlyIfThatHasDelivered(long acknowledged, ResumptionStep expected)
    {
        _client.OnBroken(At(0), acknowledged: 0);
        _client.OnResumed();
        _client.OnBroken(At(6), acknowledged);

        Assert.Equal(expected, _client.Check(At(6), silence: null).Step);
    }

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    /// <summary>Follows the steps for a minute. Each dial fails at once.</summary>
    private static (List<TimeSpan> Dials, TimeSpan? End) Run(Resumption resumption, TimeSpan? silentSince, bool isRefused)
    {
        List<TimeSpan> dials = [];
        for (var now = At(0); now < At(60);)
        {
            var (step, next) = resumption.Check(now, now - silentSince);
            switch (step)
            {
                case GiveUp:
                    return (dials, now);
                case Dial:
                    dials.Add(now);
                    resumption.OnDialEnded(isRefused);
                    break;
                default:
                    now += TimeSpan.FromMilliseconds(Math.Ceiling(next.TotalMilliseconds));
                    break;
            }
        }

        return (dials, null);
    }
}
