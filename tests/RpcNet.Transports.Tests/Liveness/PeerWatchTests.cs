using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Liveness;

namespace RpcNet.Transports.Tests.Liveness;

public sealed class PeerWatchTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly PeerWatch _watch;
    private TimeSpan _silence;
    private int _pings;

    public PeerWatchTests()
    {
        _watch = new PeerWatch(TimeSpan.FromSeconds(2.5), _time) { CanWait = true, Ping = () => _pings++ };
        _watch.SetTimeouts(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(40));
    }

    [Fact]
    public void Silence_MakesThePeerSilentAtTheIdleTimeoutAndLostAtThePauseTimeout()
    {
        Assert.Equal(TimeSpan.FromSeconds(2.5), Run(until: () => _watch.IsSilent));
        Assert.Equal(TimeSpan.FromSeconds(40), Run());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Silence_WithAPauseTimeoutBelowTheIdleTimeout_EndsAtTheIdleTimeoutWhateverTheHints(int pauseSeconds)
    {
        _watch.SetTimeouts(TimeSpan.MaxValue, TimeSpan.FromSeconds(pauseSeconds));
        _watch.OnProcessGone();
        Assert.Equal((TimeSpan.FromSeconds(2.5), PeerState.Alive), (Run(), _watch.Status.State));
    }

    [Fact]
    public void OwnPause_DoesNotCountAgainstThePeer()
    {
        _silence = TimeSpan.FromMinutes(5);
        Assert.NotNull(_watch.Check(_silence));
        Assert.False(_watch.IsSilent);
        Assert.InRange((Run() - TimeSpan.FromMinutes(5)).TotalSeconds, 38, 40);
    }

    [Fact]
    public void Hint_Alone_DivertsNewCallsAndEndsNothing()
    {
        _watch.OnHint();
        _watch.Check(_silence);
        Assert.Equal((PeerState.Doubted, 1), (_watch.Status.State, _pings));
        Assert.Equal(TimeSpan.FromSeconds(40), Run());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Refusal_WithUnansweredPings_EndsTheConnectionSoon(bool arrivesALatePacket)
    {
        _watch.OnProcessGone();
        _watch.Check(_silence);
        if (arrivesALatePacket)
        {
            _watch.OnHeard();
        }

        Assert.Equal((375, 3), (Math.Round(Run().TotalMilliseconds), _pings));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Refusal_WithOneAnsweredPing_IsForgotten(int answered)
    {
        _watch.OnProcessGone();
        Run(until: () => _pings == answered);
        _watch.OnHeard();
        _silence = TimeSpan.Zero;
        Assert.Equal(TimeSpan.FromSeconds(40), Run());
    }

    [Fact]
    public void Refusal_ByTcpAndUdp_EndsTheConnectionAtOnce()
    {
        _watch.OnProcessGone();
        _watch.OnUdpRefused();
        Assert.Equal(TimeSpan.Zero, Run());
    }

    [Fact]
    public void Stall_CountsAsSilence()
    {
        Assert.True(_watch.TryStall());
        Assert.True(_watch.IsSilent);
        Assert.Equal(TimeSpan.FromSeconds(37.5), Run());
    }

    /// <summary>Checks whenever the watch asks for it. Returns the silence at which the peer is lost or the condition holds.</summary>
    private TimeSpan Run(Func<bool>? until = null)
    {
        while (_watch.Check(_silence) is { } wait && until?.Invoke() != true)
        {
            Assert.InRange(_silence, TimeSpan.Zero, TimeSpan.FromHours(1));
            _silence += wait;
            _time.Advance(wait);
        }

        return _silence;
    }
}
