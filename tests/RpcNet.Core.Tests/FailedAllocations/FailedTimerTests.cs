using Microsoft.Extensions.Time.Testing;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Setting a timer allocates, and can start a thread. A call on a lane does that after it has sent its request.</summary>
public sealed class FailedTimerTests
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(77);

    [Fact]
    public async Task LaneCall_WhoseTimerFails_MayHaveExecutedAndIsCancelled()
    {
        var time = new FailingClock();
        await using var fixture = await RpcFixture.StartAsync(time: new FakeTimeProvider());
        await using var channel = new RpcChannel(fixture.ClientTransport, fixture.ChannelOptions, timeProvider: time);
        await Eventually.Soon(channel.CreateClient<IProbe>().WithTimeout(Timeout.InfiniteTimeSpan).EchoAsync("x"));
        var client = channel.CreateClient<IProbe>().WithTimeout(CallTimeout);

        time.FailsOnce = true;
        var fault = await Eventually.Fault(client.WaitAsync(1));

        Assert.Equal(RpcStatusCode.ResourceExhausted, fault.Status);
        Assert.True(fault.MayHaveExecuted);
        await Eventually.True(() => channel.CallsInFlight == 0 && fixture.Server.CallsInFlight == 0);

        // The next call has the same deadline, for which no timer is set yet.
        var next = client.WaitAsync(2);
        time.Advance(CallTimeout);
        Assert.Equal(RpcStatusCode.DeadlineExceeded, (await Eventually.Fault(next)).Status);
    }

    private sealed class FailingClock : FakeTimeProvider
    {
        public bool FailsOnce { get; set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new FailingTimer(this, base.CreateTimer(callback, state, dueTime, period));
    }

    private sealed class FailingTimer(FailingClock clock, ITimer inner) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime == CallTimeout && clock.FailsOnce)
            {
                clock.FailsOnce = false;
                throw new InsufficientMemoryException();
            }

            return inner.Change(dueTime, period);
        }

        public void Dispose() => inner.Dispose();

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
