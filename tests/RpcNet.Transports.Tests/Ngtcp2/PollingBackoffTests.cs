using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class PollingBackoffTests
{
    private PollingBackoff _backoff;

    [Fact]
    public void PacketsComeLate_PollsRarely() => Assert.InRange(CountPolls(100 * PollingBackoff.MaxPause, succeeds: false), 90, 110);

    [Fact]
    public void PacketsComeSoonAgain_PollsEveryTimeAgain()
    {
        CountPolls(10_000, succeeds: false);
        CountPolls(3 * PollingBackoff.MaxPause, succeeds: true);
        Assert.Equal(100, CountPolls(100, succeeds: true));
    }

    private int CountPolls(int sleeps, bool succeeds)
    {
        var polls = 0;
        for (var i = 0; i < sleeps; i++)
        {
            if (_backoff.ShouldPoll())
            {
                polls++;
                _backoff.OnPolled(succeeds);
            }
        }

        return polls;
    }
}
