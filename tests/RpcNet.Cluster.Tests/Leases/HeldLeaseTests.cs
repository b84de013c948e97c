using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster.Leases;

namespace RpcNet.Cluster.Tests.Leases;

public sealed class HeldLeaseTests
{
    [Fact]
    public void Deadline_CountsFromTheSending_AndALateAnswerDoesNotRevive()
    {
        var time = new FakeTimeProvider();
        var lease = new HeldLease("job", 1, ClockReading.Now(time), TimeSpan.FromSeconds(7), time, static _ => { });
        time.Advance(TimeSpan.FromSeconds(2));
        var sent = ClockReading.Now(time);
        time.Advance(TimeSpan.FromSeconds(3));
        lease.Extend(sent);

        time.Advance(TimeSpan.FromSeconds(3.9));
        Assert.True(lease is { IsHeld: true, Token.IsCancellationRequested: false });
        sent = ClockReading.Now(time);
        time.Advance(TimeSpan.FromSeconds(0.1));
        lease.Extend(sent);
        Assert.True(lease is { IsHeld: false, Token.IsCancellationRequested: true });
    }

    [Fact]
    public void Doubt_EndsOnlyWithAWriteThatWasSentAfterTheJump()
    {
        var time = new SettableTime();
        var lease = new HeldLease("job", 1, ClockReading.Now(time), TimeSpan.FromSeconds(7), time, static _ => { });
        var before = ClockReading.Now(time);
        time.Offset = TimeSpan.FromMinutes(1);

        lease.Extend(before);
        Assert.True(lease is { IsHeld: false, Doubted.IsCompleted: true });
        lease.Extend(before);
        Assert.False(lease.IsHeld);
        lease.Extend(ClockReading.Now(time));
        time.Advance(TimeSpan.FromSeconds(6));

        Assert.True(lease is { IsHeld: true, Doubted.IsCompleted: false, Token.IsCancellationRequested: false });
    }

    [Fact]
    public async Task Token_IsCancelledWithoutTheThreadPool_AndACallbackMayThrow()
    {
        var failed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var lease = new HeldLease(
            "job", 1, ClockReading.Now(TimeProvider.System), TimeSpan.FromHours(1), TimeProvider.System, _ => failed.SetResult(Thread.CurrentThread.IsThreadPoolThread));
        lease.Token.Register(static () => throw new InvalidOperationException());

        lease.Expire();

        Assert.False(await failed.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
    }

    private sealed class SettableTime : FakeTimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

        public override long GetTimestamp() => base.GetUtcNow().UtcTicks;
    }
}
